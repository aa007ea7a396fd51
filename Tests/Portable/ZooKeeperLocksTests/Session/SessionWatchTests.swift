import DistributedLocks
import Testing

@testable import ZooKeeperLocks

@Suite struct SessionWatchTests {
    private typealias Script = SessionScript

    /// The paths that are watched again on the next connection.
    private static func rewatched(_ script: Script) -> WatchPaths? {
        var script = script
        _ = script.reconnect()
        guard case .setWatches(50, let paths)? = script.greet(script.machine.session?.id ?? 0).first else { return nil }
        return paths
    }

    @Test func `The kind of a watch depends on the request and its answer`() {
        let cases: [(Operation, ServerError, WatchPaths?)] = [
            (.getData(path: "/a", watch: true), .ok, WatchPaths(data: ["/a"])),
            (.getData(path: "/a", watch: false), .ok, nil), (.getData(path: "/a", watch: true), .noNode, nil),
            (.exists(path: "/a", watch: true), .ok, WatchPaths(data: ["/a"])),
            (.exists(path: "/a", watch: true), .noNode, WatchPaths(exists: ["/a"])),
            (.exists(path: "/a", watch: true), .throttled, nil), (.exists(path: "/a", watch: false), .noNode, nil),
            (.getChildren(path: "/a", watch: true), .ok, WatchPaths(children: ["/a"])),
            (.getChildren(path: "/a", watch: true), .noNode, nil),
        ]
        for (operation, error, paths) in cases {
            var script = Script.attached()
            script.watch(1, operation, by: "me", error)
            #expect(Self.rewatched(script) == paths, "\(operation) \(error)")
        }
    }

    @Test func `A watch fires once, for all its watchers`() {
        var script = Script.watching()
        script.watch(2, by: "you")
        let event = WatchEvent(kind: .deleted, path: "/a")
        #expect(script.event(2, "/a") == [.notify("me", event), .notify("you", event)])
        #expect(script.event(2, "/a").isEmpty && Self.rewatched(script) == nil)
        #expect(script.machine.lastZxid == 50)
    }

    @Test func `The transaction of an event does not count as seen, since other events of it may follow`() {
        var script = Script.watching()
        let event = script.event(2, "/a", zxid: 90)
        #expect(event == [.notify("me", WatchEvent(kind: .deleted, path: "/a"))])
        #expect(script.machine.lastZxid == 50)
    }

    @Test func `No watcher is notified before the watch is known to be set, or after it was removed`() {
        var script = Script.attached()
        _ = script.submit(0, .getData(path: "/a", watch: true), "me")
        #expect(script.event(2, "/a").isEmpty)
        script.watch(1)
        script.machine.forget("me", at: ["/a"])
        #expect(script.event(2, "/a").isEmpty)
    }

    @Test func `Watches that are set together count at once, and are belated until the answer has come`() {
        var script = Script.attached()
        _ = script.submit(0, .watch(paths: ["/a", "/b", "/c"]), "me")
        #expect(script.event(2, "/a") == [.notify("me", WatchEvent(kind: .deleted, path: "/a", isBelated: true))])
        _ = script.reply(1, zxid: 50)
        #expect(script.event(2, "/a").isEmpty)
        #expect(script.event(2, "/b") == [.notify("me", WatchEvent(kind: .deleted, path: "/b"))])
        #expect(Self.rewatched(script) == WatchPaths(data: ["/c"]))
    }

    @Test func `Watches whose answer is lost are set again; those that are refused are not`() {
        var script = Script.attached()
        script.watch(1, by: "you")
        _ = script.submit(0, .watch(paths: ["/a", "/b"]), "me")
        #expect(Self.rewatched(script) == WatchPaths(data: ["/a", "/b"]))
        _ = script.reply(2, .throttled, zxid: 50)
        #expect(Self.rewatched(script) == WatchPaths(data: ["/a"]))
        #expect(script.event(2, "/a") == [.notify("you", WatchEvent(kind: .deleted, path: "/a"))])
    }

    @Test func `Events without a watch, and unknown kinds of events, tell no watcher`() {
        var script = Script.attached()
        for kind in [-1, 1, 2, 3, 4, 5, 6, 7, 8, Int32.min] { #expect(script.event(kind, "/a").isEmpty) }
        #expect(script.isAttached)
        _ = script.reply(Xid.event)
        #expect(script.isConnecting, "half an event")
    }

    @Test func `Below a chroot, events have the paths of the user`() {
        var script = Script.watching { $0.chroot = Chroot("/app") }
        #expect(Self.rewatched(script) == WatchPaths(data: ["/app/a"]))
        #expect(script.event(3, "/app/a") == [.notify("me", WatchEvent(kind: .dataChanged, path: "/a"))])
    }

    @Test func `A watch is set again with the last transaction seen, and fires on the new connection`() {
        var script = Script.watching()
        _ = script.reconnect()
        #expect(script.greet().first == .setWatches(since: 50, WatchPaths(data: ["/a"])))
        #expect(script.reply(Xid.setWatches, zxid: 0).isEmpty)
        #expect(script.event(2, "/a") == [.notify("me", WatchEvent(kind: .deleted, path: "/a"))])
    }

    @Test func `If watches cannot be set again, the connection is of no use`() {
        var script = Script.watching()
        _ = script.reconnect()
        _ = script.greet()
        #expect(script.reply(Xid.setWatches, .noAuth) == [.disconnect(2), .detached, .connect(3)])
        #expect(Self.rewatched(script) != nil)
    }

    @Test func `Very many watches go in portions that servers take`() {
        var script = Script.attached()
        let name = String(repeating: "n", count: 1_000)
        for xid in 1...400 { script.watch(Int32(xid), .getData(path: "/\(xid)\(name)", watch: true)) }
        _ = script.reconnect()
        let portions = script.greet().compactMap { if case .setWatches(50, let paths) = $0 { paths.data } else { nil } }
        #expect(portions.count > 1)
        #expect(Set(portions.joined()) == Set((1...400).map { "/\($0)\(name)" }) && portions.joined().count == 400)
        for portion in portions {
            #expect(portion.reduce(0) { $0 + $1.utf8.count + 4 } <= SessionScript.Machine.watchPortion)
        }
    }

    @Test func `Transactions seen while only a part of the watches was set do not count for the other watches`() {
        var script = Script.attached()
        let name = String(repeating: "n", count: SessionScript.Machine.watchPortion - 10)
        for xid in 1...2 { script.watch(Int32(xid), .getData(path: "/\(xid)\(name)", watch: true)) }
        func since(_ lines: [SessionLine]) -> [Int64] {
            lines.compactMap { if case .setWatches(let since, _) = $0 { since } else { nil } }
        }
        _ = script.reconnect()
        #expect(since(script.greet()) == [50, 50])
        _ = script.reply(Xid.setWatches, zxid: 100)
        _ = script.reconnect()
        #expect(since(script.greet()) == [50, 50])
        for _ in 1...2 { _ = script.reply(Xid.setWatches, zxid: 110) }
        _ = script.submit((1, .delete(path: "/")))
        _ = script.reply(3, zxid: 120)
        _ = script.reconnect()
        #expect(since(script.greet()) == [120, 120])
    }

    @Test func `The watches of another session are not set again`() {
        var script = Script.watching()
        _ = script.reconnect()
        #expect(script.deny().contains(.notify("me", nil)))
        _ = script.open()
        #expect(script.greet(78).count == 1)
    }
}
