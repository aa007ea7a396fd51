import Foundation
package import TestSupport

extension PackageRoot {
    /// The path of a program of the package: it lies beside the test's own executable.
    package static func program(_ name: String) -> String {
        let own = (try? FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")) ?? ""
        return URL(fileURLWithPath: own).deletingLastPathComponent().appendingPathComponent(name).path
    }

    /// The paths at which a program can be, if it is in `PATH`.
    package static func searchPath(_ program: String) -> [String] {
        let folders =
            (ProcessInfo.processInfo.environment["PATH"] ?? "").split(separator: ":") + ["/usr/bin", "/usr/sbin"]
        return folders.map { "\($0)/\(program)" }
    }
}
