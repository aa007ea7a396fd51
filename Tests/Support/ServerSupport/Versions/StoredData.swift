import Foundation
import TestSupport

/// What earlier versions have stored on servers: the files in `Tests/StoredData`.
package struct StoredData: Sendable {
    /// The lines, each as words. A word is either bare, or a string as in JSON.
    package let lines: [[String]]

    /// Reads a file.
    ///
    /// - Parameter file: Its path below `Tests/StoredData`, for example `712338d/redis/keys`.
    /// - Throws: If there is no such file, or a line of it makes no sense.
    package init(_ file: String) throws {
        lines = try Self.text(file).split(separator: "\n").filter { !$0.hasPrefix("#") }.map(Self.words)
    }

    /// The whole of such a file.
    package static func text(_ file: String) throws -> String {
        try String(contentsOfFile: "\(PackageRoot.path)/Tests/StoredData/\(file)", encoding: .utf8)
    }

    private static func words(_ line: Substring) throws -> [String] {
        try line.matches(of: /"(?:[^"\\]|\\.)*"|[^ "]+/).map { match in
            guard match.output.hasPrefix("\"") else { return String(match.output) }
            return try JSONDecoder().decode(String.self, from: Data(match.output.utf8))
        }
    }
}
