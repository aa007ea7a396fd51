import Foundation
import SystemCLibrary
import Testing

/// A fresh folder, removed with everything in it when the last reference goes.
package final class TemporaryFolder: Sendable {
    /// Short, since it has to hold Unix sockets. It has no character that means something to a shell.
    package let path = "/tmp/dlocks-\(UUID().uuidString.prefix(13))"

    /// Fails the test if the folder cannot be made. It does not throw, so that a suite can have one as a property.
    package init() {
        #expect(mkdir(path, 0o700) == 0, "\(path): errno \(errno)")
    }

    deinit {
        try? FileManager.default.removeItem(atPath: path)
    }

    /// The path of something in it.
    package func file(_ name: String) -> String { "\(path)/\(name)" }

    /// The sorted names in it, or in a directory below it.
    package func entries(_ name: String = "") -> [String] { Files.entries(file(name)) }

    /// What is in a file; nothing if there is no such file.
    package func text(_ name: String) -> String {
        String(decoding: FileManager.default.contents(atPath: file(name)) ?? Data(), as: UTF8.self)
    }

    package func write(_ text: String, to name: String) throws {
        try Data(text.utf8).write(to: URL(fileURLWithPath: file(name)))
    }
}
