import Foundation
import SystemCLibrary

/// Namespaces of the kernel, in which tests have a machine of their own.
enum Namespaces {
    /// Whether this process may make them: it is root, and no sandbox forbids it.
    static let areAllowed = canMake(["--mount", "--pid", "--mount-proc"])

    /// Whether this process may make one with mounts of its own.
    static let ofMountsAreAllowed = canMake(["--mount"])

    /// Whether this process may make one in which the system was started earlier.
    static let ofTimeAreAllowed = canMake(["--time", "--boottime", "100000"])

    private static func canMake(_ options: [String]) -> Bool {
        guard geteuid() == 0 else { return false }
        let process = Process()
        process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
        process.arguments = ["unshare"] + options + ["--fork", "true"]
        process.standardError = FileHandle.nullDevice
        guard (try? process.run()) != nil else { return false }
        process.waitUntilExit()
        return process.terminationStatus == 0
    }
}
