import Foundation
import TestSupport
import Testing

/// One part of what `dlock` offers today: a file in `Tests/API/dlock`, so that a review shows each change.
///
/// With `DLOCK_WRITE_INTERFACE=1`, the tests write these files instead of comparing them.
enum InterfaceList: String {
    /// Commands, flags, options and arguments, with whether a value follows.
    case arguments
    /// What a command line must have.
    case needs = "required-arguments"
    case exitCodes = "exit-codes"
    case urls
    case environment
    case json
    case kubernetesJSON = "json-kubernetes"
    case groupJSON = "json-group-folder"
    case serveRequests = "serve-requests"
    case serveEvents = "serve-events"
    case serveWords = "serve-errors"

    /// Checks that the file has exactly these lines.
    func expect(_ today: Set<String>) throws {
        let file = "Tests/API/dlock/\(rawValue).txt"
        let path = "\(PackageRoot.path)/\(file)"
        if ProcessInfo.processInfo.environment["DLOCK_WRITE_INTERFACE"] == "1" {
            return try today.sorted().map { "\($0)\n" }.joined().write(toFile: path, atomically: true, encoding: .utf8)
        }
        let listed = Set(try String(contentsOfFile: path, encoding: .utf8).split(separator: "\n").map(String.init))
        let changes = listed.subtracting(today).map { "- \($0)" } + today.subtracting(listed).map { "+ \($0)" }
        #expect(changes.sorted() == [], "if this is intended, write \(file) with DLOCK_WRITE_INTERFACE=1")
    }
}
