import DistributedLocks
import Foundation
import TestSupport
import Testing

@testable import LockStores

/// The store file names the default lock store for all users of a machine. Only a file that does not exist means "no
/// default". One that is unreachable, ambiguous or writable by others is an error, since processes that use different
/// stores do not exclude each other.
@Suite struct StoreFileTests {
    private let folder = TemporaryFolder()

    private func read(_ contents: String, mode: Int = 0o644) throws -> String? {
        try StoreFile(path: try folder.file("store", contents, mode: mode)).read()
    }

    @Test(arguments: [
        ("redis://db1\n", "redis://db1"), ("redis://db1", "redis://db1"), ("\u{FEFF}redis://db1 \r\n", "redis://db1"),
        ("# The store of this machine.\n\n  redis://db1\n#redis://db2\nredis://db1\n", "redis://db1"),
        ("/var/lock/app\n", "/var/lock/app"),
    ])
    func `The store file names the store in its line that is not a comment`(_ contents: String, _ store: String) throws
    {
        #expect(try read(contents) == store)
    }

    @Test func `Without the store file there is no default store`() throws {
        #expect(try StoreFile(path: folder.path + "/none").read() == nil)
        #expect(try StoreFile(path: folder.path + "/none/store").read() == nil)
    }

    @Test(arguments: ["link", "link/store", "chain", "plain/store"])
    func `A store file that cannot be reached is an error`(_ name: String) throws {
        try FileManager.default.createSymbolicLink(atPath: folder.file("link"), withDestinationPath: "gone")
        try FileManager.default.createSymbolicLink(atPath: folder.file("chain"), withDestinationPath: "link")
        try folder.write("redis://db1", to: "plain")
        let error = #expect(throws: LockError.self) { try StoreFile(path: folder.file(name)).read() }
        #expect(error?.description.contains(name == "plain/store" ? "Not a directory" : "a dangling link") == true)
    }

    @Test func `A link to a folder without the file names no default store`() throws {
        try FileManager.default.createSymbolicLink(atPath: folder.file("link"), withDestinationPath: ".")
        #expect(try StoreFile(path: folder.file("link/store")).read() == nil)
    }

    @Test func `A file that names no store, or that others can change, is refused`() throws {
        for (contents, mode, says) in [
            ("", 0o644, "names no store"), ("# none\n", 0o644, "names no store"), ("redis://db1", 0o666, "chmod go-w"),
            (String(repeating: "#", count: 5_000), 0o644, "longer than 4096"),
            ("redis://db1\nredis://db2\n", 0o644, "more than one store line"),
        ] {
            let error = #expect(throws: LockError.self) { try read(contents, mode: mode) }
            #expect(error?.description.contains(says) == true, "\(String(describing: error))")
        }
    }
}
