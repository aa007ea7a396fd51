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

    private let localURL = NamedStore.folder(FileStore.defaultDirectory()).url

    private func find(_ argument: String?, _ variable: String?, _ contents: String?, inside held: String? = nil) throws
        -> StoreChoice
    {
        let path = try contents.map { try folder.file("store", $0, mode: 0o644) } ?? folder.path + "/none"
        let variables = ["DLOCK_STORE": variable, "DLOCK_HELD_STORE": held].compactMapValues(\.self)
        return try Line(store: argument).find({ variables[$0] }, StoreFile(path: path))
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
        }
        let none = try find(nil, nil, nil)
        #expect(none.store.url == localURL && none.isDefault)
    }

    @Test func `The word local names the default folder in each place`() throws {
        for choice in [try find("local", "", nil), try find(nil, "local", nil), try find(nil, nil, "local\n")] {
            #expect(choice.store.url == localURL && !choice.isDefault)
        }
        #expect(try StoreRegistry.standard.store(at: "local").url == localURL)
        #expect(try StoreRegistry.standard.store(at: "./local").url.hasSuffix("/local"))
    }

    @Test func `An empty variable never leads to the default folder`() {
        #expect(throws: UnnamedStoreError.emptyVariable) { try find(nil, "", nil) }
    }

    @Test func `Inside another store than local, a store has to be named`() throws {
        let server = "redis://a:6379"
        #expect(throws: UnnamedStoreError.nested) { try find(nil, nil, nil, inside: server) }
        #expect(try find(nil, nil, nil, inside: localURL).isDefault)
        #expect(try find("local", nil, nil, inside: server).store.url == localURL)
        #expect(try find(nil, nil, "redis://c", inside: server).source == .file)
    }

    @Test func `Only the option takes a relative folder`() throws {
        #expect(try find("./locks", "./other", nil).store.url.hasSuffix("/locks"))
        #expect(try find(nil, " redis://b\r", nil).store.url == "redis://b:6379")
    }

    @Test func `An error says where the store is named`() throws {
        for (variable, contents, says) in [
            ("//db1:6379", nil, "(from DLOCK_STORE)"), (nil, "//db1:6379", "\(folder.path)/store)"),
            (nil, "redis://:pass@db1", "can be read by every user"), (nil, "./locks", "write its absolute path"),
            ("./locks", nil, "absolute path (from DLOCK_STORE)"), ("a/b", nil, "absolute path (from DLOCK_STORE)"),
        ] as [(String?, String?, String)] {
            let error = #expect(throws: LockError.self) { try find(nil, variable, contents) }
            #expect(error?.description.contains(says) == true, "\(String(describing: error))")
            #expect(error?.description.contains("pass@") == false)
        }
    }
}
