import DistributedLocks
import LockStores
import TestSupport
import Testing

@testable import DLockCommands

/// Where a command line program gets its lock store from: its option, `DLOCK_STORE`, or the store file, which names the
/// default store of a machine. An error must name that source, and show no password.
@Suite struct StoreNamingTests {
    private struct Line: StoreNaming {
        var store: String?
    }

    private let folder = TemporaryFolder()

    private func find(_ argument: String?, _ variable: String?, _ contents: String?) throws -> StoreChoice {
        let path = try contents.map { try folder.file("store", $0, mode: 0o644) } ?? folder.path + "/none"
        return try Line(store: argument).find({ $0 == "DLOCK_STORE" ? variable : nil }, StoreFile(path: path))
    }

    @Test func `The store is taken from the option, then the variable, then the store file, then the default`()
        throws
    {
        let all = try find("redis://a", "redis://b", "redis://c")
        #expect(all.store.url == "redis://a:6379" && all.source == .argument)
        let variable = try find(nil, "redis://b", "redis://c")
        #expect(variable.store.url == "redis://b:6379" && variable.source == .variable)
        for empty in [nil, ""] {
            let file = try find(nil, empty, "redis://c\n")
            #expect(file.store.url == "redis://c:6379" && file.source == .file && !file.isDefault)
            let none = try find(nil, empty, nil)
            #expect(none.store.url.hasPrefix("file:///") && none.isDefault)
        }
    }

    @Test func `An error says where the store is named`() throws {
        for (variable, contents, says) in [
            ("//db1:6379", nil, "(from DLOCK_STORE)"), (nil, "//db1:6379", "\(folder.path)/store)"),
            (nil, "redis://:pass@db1", "can be read by every user"), (nil, "./locks", "write its absolute path"),
        ] as [(String?, String?, String)] {
            let error = #expect(throws: LockError.self) { try find(nil, variable, contents) }
            #expect(error?.description.contains(says) == true, "\(String(describing: error))")
            #expect(error?.description.contains("pass@") == false)
        }
    }
}
