import Foundation
import Testing

/// The Swift code in a document, which stands in a test once more, line by line, so that it is compiled and run.
enum DocumentedCode {
    private static let root = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
        .appendingPathComponent("../../../..")

    /// Finds each line of code of a document in a test, in the same order.
    ///
    /// - Parameters:
    ///   - document: Its path in the package.
    ///   - test: The path of the source file with the test.
    /// - Returns: How many lines there are.
    /// - Throws: If a file cannot be read.
    static func compare(_ document: String, with test: String) throws -> Int {
        let source = try lines(of: URL(fileURLWithPath: test))
        var isCode = false
        var position = source.startIndex
        var compared = 0
        for line in try lines(of: root.appendingPathComponent(document)) {
            if line.hasPrefix("```") {
                isCode = line == "```swift"
            } else if isCode, !line.isEmpty, !line.hasPrefix(".package(") {
                let found = source[position...].firstIndex(of: line)
                #expect(found != nil, "not compiled: \(line)")
                position = found.map { $0 + 1 } ?? position
                compared += 1
            }
        }
        return compared
    }

    private static func lines(of file: URL) throws -> [String] {
        try String(contentsOf: file, encoding: .utf8).split(separator: "\n", omittingEmptySubsequences: false)
            .map { $0.trimmingCharacters(in: .whitespaces) }
    }
}
