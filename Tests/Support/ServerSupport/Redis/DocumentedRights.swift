import Foundation
import TestSupport
import Testing

enum DocumentedRights {
    /// The rights that the documentation recommends.
    static func recommended() throws -> String {
        let text = try String(contentsOfFile: "\(PackageRoot.path)/docs/stores/redis.md", encoding: .utf8)
        let start = "ACL SETUSER locks on >secret "
        let line = text.split(separator: "\n").first { $0.hasPrefix(start) }
        return String(try #require(line).dropFirst(start.count))
    }
}
