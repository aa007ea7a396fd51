import DistributedLocksTesting
import Testing

@testable import ZooKeeperLocks

@Suite struct WatchRegistryTests {
    private typealias Registry = WatchRegistry<String>

    private static let interests: [Registry.Interest] = [.data, .existence, .children]

    /// With one watcher of each kind at a path, called by its kind.
    private static func full(_ path: String = "/a") -> Registry {
        var registry = Registry()
        for interest in interests { registry.add("\(interest)", interest, at: path) }
        return registry
    }

    @Test func `Which watches an event concerns, and which of them it uses up`() {
        let cases: [(WatchEvent.Kind, notified: Set<String>, left: Int)] = [
            (.created, ["data", "existence"], 1),
            (.dataChanged, ["data", "existence"], 1),
            (.deleted, ["data", "existence", "children"], 0),
            (.childrenChanged, ["children"], 2),
        ]
        for (kind, notified, left) in cases {
            var registry = Self.full()
            #expect(Set(registry.fired(WatchEvent(kind: kind, path: "/a"))) == notified, "\(kind)")
            #expect(registry.count == left, "\(kind)")
            #expect(registry.fired(WatchEvent(kind: kind, path: "/a")).isEmpty, "\(kind)")
        }
    }

    @Test func `Events of other nodes tell no watcher`() {
        var registry = Registry()
        for interest in Self.interests { registry.add("\(interest)", interest, at: "/a") }
        for path in ["/", "", "/b", "/a/b", "/aa", "a", "//a"] {
            for kind in [WatchEvent.Kind.created, .deleted, .dataChanged, .childrenChanged] {
                #expect(registry.fired(WatchEvent(kind: kind, path: path)).isEmpty)
            }
        }
        #expect(registry.count == 3)
    }

    @Test func `Several watchers of a node are notified once each`() {
        var registry = Registry()
        for watcher in ["b", "a", "b", "c", "a"] { registry.add(watcher, .data, at: "/a") }
        #expect(registry.count == 1)
        #expect(registry.fired(WatchEvent(kind: .deleted, path: "/a")) == ["b", "a", "c"])
        #expect(registry.count == 0)
    }

    @Test func `A watcher that was removed is not notified, and the other watchers are`() {
        var registry = Self.full()
        registry.add("other", .data, at: "/a")
        registry.add("data", .data, at: "/b")
        for interest in Self.interests { registry.remove("\(interest)", at: "/a") }
        registry.remove("nobody", at: "/a")
        registry.remove("data", at: "/c")
        #expect(registry.fired(WatchEvent(kind: .deleted, path: "/a")) == ["other"])
        #expect(registry.fired(WatchEvent(kind: .deleted, path: "/b")) == ["data"])
        #expect(registry.count == 0 && registry.paths(portion: 1_000).isEmpty)
    }

    @Test func `The end of a session is notified once to all watchers, and the registry is empty`() {
        var registry = Self.full()
        registry.add("data", .data, at: "/b")
        #expect(registry.removeAll().sorted() == Self.interests.map { "\($0)" }.sorted())
        #expect(registry.count == 0 && registry.removeAll().isEmpty)
        #expect(registry.fired(WatchEvent(kind: .deleted, path: "/a")).isEmpty)
    }

    @Test func `Everything that is watched is listed by its kind`() {
        let paths = Self.full().paths(portion: 1_000)
        let all = WatchPaths(data: ["/a"], exists: ["/a"], children: ["/a"])
        #expect(paths == [all])
        #expect(Registry().paths(portion: 1_000).isEmpty)
    }

    @Test func `Paths of different bytes are two, although their texts are equal`() {
        var registry = WatchRegistry<Int>()
        let paths = ["/caf\u{E9}", "/cafe\u{301}"]
        for (watcher, path) in paths.enumerated() { registry.add(watcher, .children, at: path) }
        #expect(registry.paths(portion: 1_000).first?.children.map { Array($0.utf8) } == paths.map { Array($0.utf8) })
        #expect(registry.fired(WatchEvent(kind: .childrenChanged, path: paths[1])) == [1])
        #expect(registry.count == 1)
    }

    @Test func `A path that is larger than a portion goes alone`() {
        var registry = Registry()
        let long = "/" + String(repeating: "a", count: 100)
        for path in [long, "/b", "/c"] { registry.add("me", .data, at: path) }
        let portions = registry.paths(portion: 20).map { $0.data.sorted() }
        #expect(portions.joined().sorted() == [long, "/b", "/c"].sorted())
        #expect(portions.contains([long]) && portions.count <= 3)
    }

    @Test func `Portions have all paths once, and none more than is allowed`() {
        for seed in 0..<100 as Range<UInt64> {
            var random = SeededGenerator(seed: seed)
            var registry = Registry()
            var places: Set<String> = []
            for _ in 0..<Int.random(in: 0...200, using: &random) {
                let path = "/" + String(repeating: "é", count: Int.random(in: 0...30, using: &random))
                let interest = Self.interests.randomElement(using: &random) ?? .data
                registry.add("me", interest, at: path)
                places.insert("\(interest) \(path)")
            }
            let limit = Int.random(in: 70...400, using: &random)
            var listed: [String] = []
            for portion in registry.paths(portion: limit) {
                let lists = [portion.data, portion.exists, portion.children]
                for (interest, paths) in zip(Self.interests, lists) { listed += paths.map { "\(interest) \($0)" } }
                #expect(lists.joined().reduce(0) { $0 + $1.utf8.count + 4 } <= limit && !portion.isEmpty)
            }
            #expect(Set(listed) == places && listed.count == places.count && registry.count == places.count)
        }
    }

    @Test func `Random changes end as a plain list of watches does`() {
        for seed in 0..<200 as Range<UInt64> {
            var random = SeededGenerator(seed: seed)
            var registry = Registry()
            var model: [(watcher: String, interest: Registry.Interest, path: String)] = []
            let paths = ["/", "/a", "/a/b", "/a/b/c", "/b"]
            for _ in 0..<60 {
                let path = paths.randomElement(using: &random) ?? "/"
                let watcher = String(Int.random(in: 0...3, using: &random))
                switch Int.random(in: 0...3, using: &random) {
                case 0, 1:
                    let interest = Self.interests.randomElement(using: &random) ?? .data
                    registry.add(watcher, interest, at: path)
                    if !model.contains(where: { $0 == (watcher, interest, path) }) {
                        model.append((watcher, interest, path))
                    }
                case 2:
                    registry.remove(watcher, at: path)
                    model.removeAll { $0.watcher == watcher && $0.path == path }
                default:
                    let kind = [WatchEvent.Kind.created, .deleted, .dataChanged, .childrenChanged].randomElement(
                        using: &random
                    )
                    let event = WatchEvent(kind: kind ?? .deleted, path: path)
                    let notified = model.filter { Self.concerns(event, $0.interest, $0.path) }
                    #expect(registry.fired(event).sorted() == notified.map(\.watcher).sorted(), "seed \(seed)")
                    model.removeAll { Self.concerns(event, $0.interest, $0.path) }
                }
            }
            #expect(registry.removeAll().sorted() == Set(model.map(\.watcher)).sorted(), "seed \(seed)")
        }
    }

    private static func concerns(_ event: WatchEvent, _ interest: Registry.Interest, _ path: String) -> Bool {
        switch interest {
        case .data, .existence: event.path == path && event.kind != .childrenChanged
        case .children: event.path == path && (event.kind == .childrenChanged || event.kind == .deleted)
        }
    }
}
