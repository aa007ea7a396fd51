import Foundation
import TestSupport
import Testing

/// The files through which the processes of a test talk to it.
extension TemporaryFolder {
    func contains(_ name: String) -> Bool {
        FileManager.default.fileExists(atPath: file(name))
    }

    /// Writes a file, and returns its path.
    @discardableResult
    func create(_ name: String, _ text: String = "") -> String {
        #expect(FileManager.default.createFile(atPath: file(name), contents: Data(text.utf8)))
        return file(name)
    }

    /// The number in a file; `nil` as long as the line is not complete.
    func number(_ name: String) -> Int32? {
        let text = text(name)
        return text.hasSuffix("\n") ? Int32(text.dropLast()) : nil
    }

    /// Waits for the number in a file.
    func awaitNumber(_ name: String) async throws -> Int32 {
        try await waitUntil("a number in the file \(name)") { number(name) != nil }
        return try #require(number(name))
    }

    /// The state of the process whose number is in a file, see ``processState(_:)``.
    func state(_ name: String) -> String? {
        guard let pid = number(name) else { return nil }
        return processState(pid)
    }
}
