import NetworkTestSupport
import Testing

@testable import RedisFake
@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// The fake cluster and the fake sentinels behave as real ones, as far as the store can see.
@Suite struct TopologyComparisonTests {
    /// In the first quarter of the slots, and in the order in which the fake cluster moves them.
    private static let keys = ["{b}1", "{b}2", "{b}3"]

    private static let probes: [[String]] = {
        let scripts = [
            "return redis.call('EXISTS', KEYS[1])",
            "redis.call('DEL', KEYS[1]) return redis.call('SET', KEYS[1], 'x')",
            "return redis.pcall('EXISTS', KEYS[1], '{b}absent')",
        ]
        let lists = [
            [keys[0]], [keys[2]], keys, Array(keys[1...]), keys + ["{b}absent"], ["{b}absent"], [keys[0], "a"],
        ]
        return scripts.flatMap { script in lists.map { ["EVAL", script, "\($0.count)"] + $0 } }
    }()

    /// A reply without addresses; of an error only the code, and where it points.
    private static func text(_ reply: Reply?, _ names: [String: String]) -> String {
        switch reply {
        case .error(let text):
            let words = text.split(separator: " ").map(String.init)
            return "-\(words[0]) \(["MOVED", "ASK"].contains(words[0]) ? names[words[2]] ?? words[2] : "")"
        case .array(let items), .push(let items): return "\(items.map { text($0, names) })"
        default:
            let text = reply?.text ?? reply?.number.map(String.init) ?? "null"
            return text.split(separator: " ").map { names[String($0)] ?? String($0) }.joined(separator: " ")
        }
    }

    private static func fake(_ server: FakeComparedServer, _ node: Int, _ commands: [[String]]) throws -> Reply? {
        let link = try server.open(to: node)
        defer { server.close(link) }
        return try commands.map { words in
            try server.send(words, on: link)
            return try server.next(on: link)?.value
        }.last ?? nil
    }

    @Test(arguments: [ServerKind.system, .valkey9])
    func `Scripts meet the same redirections and errors at each step of a migration`(_ kind: ServerKind) async throws {
        try await TestRedisCluster.withPrimaries(2, kind) { cluster in
            let nodes = cluster.servers
            let names = [nodes[0].address: "s0:6379", nodes[1].address: "s1:6379"]
            let slot = "\(try await cluster.slot(of: Self.keys[0]))"
            // How many keys have moved; -1 before the migration.
            for moved in -1...Self.keys.count {
                if moved == 0 {
                    try await nodes[1].must("CLUSTER", "SETSLOT", slot, "IMPORTING", nodes[0].nodeID)
                    try await nodes[0].must("CLUSTER", "SETSLOT", slot, "MIGRATING", nodes[1].nodeID)
                }
                let links = try await [nodes[0].connect(), nodes[1].connect()]
                let differences = try await blocking {
                    try Self.probes.flatMap { probe in
                        try [(0, false), (1, false), (1, true)].compactMap { node, isAsking -> String? in
                            let commands = (isAsking ? [["ASKING"]] : []) + [probe]
                            let real = try Self.real(commands, at: node, links, moved: moved)
                            let fake = try Self.fake(Self.fakeCluster(moved: moved), node, commands)
                            let (one, other) = (Self.text(real, names), Self.text(fake, names))
                            return one == other ? nil : "\(commands) at \(node): real \(one), fake \(other)"
                        }
                    }
                }
                #expect(differences == [], "\(moved) keys have moved")
            }
        }
    }

    /// Puts the keys in place first.
    private static func real(_ commands: [[String]], at node: Int, _ links: [PlainConnection], moved: Int) throws
        -> Reply?
    {
        let slot = "\(HashSlot.of(Array(keys[0].utf8)))"
        let target = try links[1].exchange(["CLUSTER", "MYID"]).text ?? ""
        for link in links { _ = try link.exchange(["FLUSHALL"]) }
        _ = try links[0].exchange(["CLUSTER", "SETSLOT", slot, "STABLE"])
        for (index, key) in keys.enumerated() {
            if index < moved { _ = try links[1].exchange(["ASKING"]) }
            _ = try links[index < moved ? 1 : 0].exchange(["SET", key, "x"])
        }
        if moved >= 0 { _ = try links[0].exchange(["CLUSTER", "SETSLOT", slot, "MIGRATING", target]) }
        return try commands.map(links[node].exchange).last
    }

    private static func fakeCluster(moved: Int) throws -> FakeComparedServer {
        let redis = FakeRedis(FakeOptions(servers: 2, topology: .cluster))
        let server = FakeComparedServer(redis)
        _ = try fake(server, 0, keys.map { ["SET", $0, "x"] })
        if moved >= 0 { redis.cluster.migration = (0, 1) }
        for _ in 0..<max(moved, 0) { redis.migrateKey() }
        return server
    }

    @Test func `A sentinel gives the same answers and messages when an operator repoints it`() async throws {
        try await TestRedisServer.with { old in
            try await TestRedisServer.with { new in
                try await TestRedisServer.withSentinels([[old.monitorLine]]) { sentinels in
                    let link = try await sentinels[0].connect()
                    let (host, ports) = (old.host, ["\(old.port)", "\(new.port)"])
                    let (real, fake) = try await blocking {
                        let real = try Self.repointing(["\(host)", ports[1]]) { words in
                            try link.send(words)
                        } next: {
                            try link.next()
                        }
                        let server = FakeComparedServer(FakeRedis(FakeOptions(servers: 3, topology: .sentinel)))
                        let fakeLink = try server.open(to: 2)
                        let fake = try Self.repointing(["s1", "6379"]) { words in
                            try server.send(words, on: fakeLink)
                        } next: {
                            try server.next(on: fakeLink)?.value
                        }
                        return (real, fake)
                    }
                    let addresses = [("\(host) \(ports[0])", "s0 6379"), ("\(host) \(ports[1])", "s1 6379")]
                    #expect(real.map { line in addresses.reduce(line) { $0.replacing($1.0, with: $1.1) } } == fake)
                    #expect(fake.contains { $0.contains("+monitor master main s1 6379") })
                }
            }
        }
    }

    /// What a client sees, messages first: servers differ in whether these come before the reply.
    private static func repointing(_ address: [String], send: ([String]) throws -> Void, next: () throws -> Reply?)
        throws -> [String]
    {
        func words(_ reply: Reply) -> String {
            if case .error = reply { return text(reply, [:]) }
            return reply.items.isEmpty ? reply.text ?? "\(reply)" : reply.items.map(words).joined(separator: " ")
        }
        let questions = ["GET-MASTER-ADDR-BY-NAME", "SENTINELS"].flatMap {
            [["SENTINEL", $0, "main"], ["SENTINEL", $0, "other"]]
        }
        let (remove, monitor) = (["SENTINEL", "REMOVE", "main"], ["SENTINEL", "MONITOR", "main"] + address + ["2"])
        let subscriptions = (["+switch-master"] + ConnectionPurpose.optionalChannels).map { ["SUBSCRIBE", $0] }
        try send(["HELLO", "3"])
        var lines = [try next()?["mode"] ?? ""]
        for command in subscriptions + questions + [monitor, remove, remove] + questions + [monitor] + questions {
            try send(command)
            try send(["SENTINEL", "MYID"])
            var seen: [String] = []
            while let reply = try next(), reply.text?.count != 40, reply.text != "id2" { seen.append(words(reply)) }
            lines += seen.sorted()
        }
        return lines
    }
}
