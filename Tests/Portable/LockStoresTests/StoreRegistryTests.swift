import DistributedLocks
import Foundation
import TestSupport
import Testing

@testable import LockStores

@Suite struct StoreRegistryTests {
    private static func url(_ text: String, _ variables: [String: String] = [:]) throws(LockError) -> String {
        try StoreRegistry.standard.store(at: text, environment: { variables[$0] }).url
    }

    private static var here: String { FileManager.default.currentDirectoryPath }

    @Test(arguments: [
        ("memory:", "memory:"), ("file:///var/lock/app", "file:///var/lock/app"),
        ("file:///var/lock/app/", "file:///var/lock/app"), ("file://localhost/x", "file:///x"),
        ("file:///with%20space", "file:///with%20space"), ("/plain/path", "file:///plain/path"),
        ("/with:colon", "file:///with:colon"), ("FILE:///x", "file:///x"), ("/redis://x", "file:///redis:/x"),
        ("./redis", "file://\(here)/redis"), ("some/folder", "file://\(here)/some/folder"),
        ("some/fold:er", "file://\(here)/some/fold:er"),
        ("redis://localhost", "redis://localhost:6379"), ("REDIS://a:1,b:2/3", "redis://a:1,b:2/3"),
        ("valkey://a/2?prefix=x", "redis://a:6379/2?prefix=x"), ("Valkeys://a", "rediss://a:6379"),
        ("valkey+unix:///run/v.sock?db=1", "redis+unix:///run/v.sock?db=1"),
        ("unix:///run/redis.sock", "redis+unix:///run/redis.sock"),
        ("rediss://db1?server-name=db", "rediss://db1:6379?server-name=db"),
        ("ZOOKEEPER://a:1,b:2/app/locks/", "zookeeper://a:1,b:2/app/locks"),
        ("zookeepers://zk1?server-name=zk", "zookeepers://zk1:2281?server-name=zk"),
        // Files, variables and web pages add such characters.
        ("redis://a\n", "redis://a:6379"), ("redis://a/3 \r\n", "redis://a:6379/3"),
        ("\u{FEFF}redis://a", "redis://a:6379"),
        (" zookeeper://a\u{200B}", "zookeeper://a:2181"), ("redis://a?prefix=x\t", "redis://a:6379?prefix=x"),
        // Separators that no option follows, or that are encoded.
        ("redis://a?prefix=a;b", "redis://a:6379?prefix=a%3Bb"),
        ("redis://a?prefix=env=x,team=y", "redis://a:6379?prefix=env%3Dx%2Cteam%3Dy"),
        ("redis://a?prefix=a%3Btimeout=1s", "redis://a:6379?prefix=a%3Btimeout%3D1s"),
        ("./~/locks", "file://\(here)/~/locks"), ("/a#b/job@2", "file:///a%23b/job@2"),
        ("file:///a%20%23b", "file:///a%20%23b"),
        // A folder may be written with two slashes, and have any name.
        ("//var/lock/app", "file:///var/lock/app"), ("/var/lock/app\r", "file:///var/lock/app%0D"),
    ])
    func `A text that names a store is read, and written in full`(_ text: String, _ url: String) throws {
        #expect(try Self.url(text) == url)
        #expect(try Self.url(url) == url)
    }

    @Test(arguments: [
        ("", "must not be empty"), (" \n", "must not be empty"), ("folder\n", "write ./folder for"),
        // Servers without the kind of server.
        ("//127.0.0.1:6379", "did you mean redis://127.0.0.1:6379?"),
        ("//db1", "redis://db1 or zookeeper://db1 or postgres://db1?"),
        ("//db1:6379/0", "did you mean redis://db1:6379/0?"), ("//u:pass@db1", "write redis://host"),
        ("127.0.0.1:6379", "did you mean redis://127.0.0.1:6379?"), ("db1:6379\n", "redis://db1:6379?"),
        ("zk1:2181,zk2:2181/app", "did you mean zookeeper://zk1:2181,zk2:2181/app?"),
        ("db1:7000", "did you mean redis://db1:7000 or zookeeper://db1:7000 or postgres://db1:7000?"),
        ("db1:5432/shop", "did you mean postgres://db1:5432/shop?"),
        ("folder", "./folder for a folder"), ("localhost", "redis://host"),
        ("zk1", "zookeeper://host"), ("redis", "redis://host"),
        // Meant as URLs.
        ("redis:", "redis://host"), ("redis:localhost", "redis://host"), ("redis:/localhost", "redis://host"),
        ("redis//localhost", "redis://host"), ("redis/localhost", "redis://host"), ("Redis/0", "./Redis"),
        ("redis///", "redis://host"), ("valkey//a", "redis://host"), ("rediss/a:1", "redis://host"),
        ("zookeeper:", "zookeeper://host"), ("zookeeper:/a", "zookeeper://host"),
        ("zookeeper//a/app", "zookeeper://host"), ("zookeepers/a,b", "zookeeper://host"),
        ("file//x", "file:///folder"), ("memory/x", "memory:"), ("unix//run/x", "redis://host"),
        ("reddis://a", "did you mean redis?"), ("zookeper//a", "did you mean zookeeper?"),
        ("valky://a", "did you mean valkey?"), ("http://a", "redis://host"), ("db1:6379/0", "redis://db1:6379/0?"),
        ("zk://a", "zookeeper://host"), ("redis:\u{301}//a", "redis://host"), ("x:\u{301}//a", "redis://host"),
        ("a\u{301}", "./folder"), ("mysql://a", "unknown store \"mysql:\""),
        // What files of settings add, and what only a shell expands.
        ("/var/lib/dlock # ours", "a comment"), ("redis://a\t#ours", "a comment"), ("./a #b", "a comment"),
        ("/var/a\n/var/b", "several lines"), ("~/locks", "only a shell"), ("~app/locks", "only a shell"),
        ("$HOME/locks", "only a shell"), ("\"/var/lib/dlock\"", "./folder"),
        // Options behind another separator.
        ("redis://a?prefix=a;timeout=1s", "follows \";\""), ("redis://a?prefix=a?timeout=1s", "%3F"),
        ("redis://a?prefix=a,timeout=1s", "%2C"), ("redis://a?prefix=a timeout=1s", "%20"),
        ("zookeeper://a/app;timeout=1s", "%3B"), ("zookeeper://a/app&timeout=1s", "%26"),
        ("redis+sentinel://a/main;db=1", "%3B"), ("unix:///run/r.sock&db=1", "%26"),
        // Wrong in themselves.
        ("memory:x", "nothing else"), ("file://host/x", "three slashes"), ("file:///", "file:///folder"),
        ("/a?group=b", "file:// before"), ("file:x", "file:///folder"), ("file:///a?b", "without options"),
        ("file:///a#b", "file:///folder"),
        ("redis://", "no name"), ("./a\0b", "zero byte"), ("redis://a?x=1", "\"x\""),
        ("redis://u@a", "DLOCK_REDIS_PASSWORD"),
        ("zookeeper://a/zookeeper", "another path"), ("zookeeper://u@a", "DLOCK_ZOOKEEPER_PASSWORD"),
    ])
    func `A text that names no store is never taken for a folder`(_ text: String, _ says: String) {
        let error = #expect(throws: LockError.self) { try Self.url(text) }
        #expect(error?.description.contains(says) == true, "\(String(describing: error))")
        #expect(error?.description.contains("pass@") == false)
    }

    @Test(arguments: [
        "PW", "db1:6380,password=PW,ssl=True", "db1,password=PW/x,ssl=True", "db1,password=PW,defaultDatabase=0",
        "db1/0?password=PW", "db1:6379/0?password=PW", "//db1/0?auth=PW", "//db1?password=PW", "password=PW,db1:6380",
        "redis-cli -h db1 -a PW", "redis-cli -a PW -u redis://db1", "redis-cli -a x/PW", "db1 6379 PW/x", "db1:6379:PW",
        "db1:6379 PW", "PW@db1", "PW@db1/0", "PW:x@db1", ":PW@db1:6379/0", "app:PW", "Server=db1;Password=PW/x",
        "{\"password\": \"PW/x\"}", "URL=redis://:PW@db1", "\"redis://:PW@db1\"", "jdbc:redis://:PW@db1",
        "/run/redis.sock?auth=PW", "/run/redis.sock,password=PW", "file:///a?password=PW", "file://u:PW@a/b?",
        "redis://db1:6380,password=PW", "redis://db1?PW", "redis://db1?PW==", "redis://db1?password=PW",
        "redis://db1?prefix=a;password=PW", "redis://db1?password-env=PW", "redis://db1?password-file=PW",
        "redis+sentinel://s1/main,password=PW", "zookeeper://zk1/app;auth=PW",
    ])
    func `A connection string in another notation is refused, and not repeated`(_ text: String) {
        let error = #expect(throws: LockError.self) { try Self.url(text.replacing("PW", with: "S3cr3t")) }
        #expect(error?.description.contains("S3cr3t") == false, "\(String(describing: error))")
    }

    @Test func `Inside a dlock that has removed the password variable, the error does not advise it`() {
        func message(inside store: String) -> String {
            let held = ["DLOCK_HELD": "1:a:\(PercentCoding.encode(store)) 2:b:memory%3A"]
            return #expect(throws: LockError.self) { try Self.url("redis://u@a", held) }?.description ?? ""
        }
        let removed = message(inside: "rediss://u@a:6379")
        #expect(removed.contains("an enclosing dlock removes") && !removed.contains("set DLOCK_REDIS_PASSWORD"))
        #expect(message(inside: "file:///locks").hasSuffix("or set DLOCK_REDIS_PASSWORD"))
    }

    @Test(arguments: ["redis", "zookeeper"])
    func `The password is taken from the usual variable if the URL names none`(_ scheme: String) throws {
        let kind = try #require(StoreRegistry.standard.kind(of: "\(scheme)://a"))
        let variable = try #require(kind.passwordVariable)
        #expect(StoreRegistry.standard.passwordVariables.contains(variable))
        var asked: [String] = []
        for (url, variables) in [
            ("\(scheme)://u@a", [variable]), ("\(scheme)://u:p@a", []), ("\(scheme)://u@a?password-env=X", ["X"]),
        ] {
            asked = []
            let store = try StoreRegistry.standard.store(at: url) { name in
                asked.append(name)
                return "sesame"
            }
            #expect(asked == variables)
            #expect(store.hasWrittenPassword == url.contains("u:p"))
            // The store can be named to others without telling the password.
            #expect(!store.url.contains("sesame") && !store.url.contains(":p@") && store.url.contains("u@a"))
        }
        #expect(throws: LockError.self) { try StoreRegistry.standard.store(at: "\(scheme)://u@a") { _ in "" } }
    }

    @Test func `A folder is missing until it is made`() throws {
        let path = FileManager.default.temporaryDirectory.path + "/dlocks-\(UUID().uuidString)"
        let store = try StoreRegistry.standard.store(at: path)
        #expect(store.isMissing())
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: false)
        defer { try? FileManager.default.removeItem(atPath: path) }
        #expect(!store.isMissing())
    }

    @Test func `Every kind of store has schemes of its own, and reads its example`() throws {
        let schemes = StoreRegistry.standard.kinds.flatMap(\.schemes)
        #expect(Set(schemes).count == schemes.count)
        for kind in StoreRegistry.standard.kinds {
            #expect(StoreRegistry.standard.kind(of: kind.example)?.name == kind.name)
            _ = try Self.url(kind.example)
            #expect(!kind.forms.isEmpty && Set(kind.options.map(\.name)).count == kind.options.count)
        }
    }

    @Test func `A program opens any store by its URL, with kinds of its own`() async throws {
        let locks = try LockService(url: "memory:")
        #expect(try await locks.lock("x").tryAcquire() != nil)
        await locks.close()
        let own = StoreKind(name: "own", schemes: ["own"], forms: [], example: "own:") { (_, _) throws(LockError) in
            NamedStore(url: "own:") { _ in MemoryStore() }
        }
        let service = try LockService(url: "own:", registry: StoreRegistry([own]))
        #expect(try await service.lock("x").tryAcquire() != nil)
        await service.close()
        #expect(throws: LockError.self) { try LockService(url: "memory:", registry: StoreRegistry([own])) }
    }
}
