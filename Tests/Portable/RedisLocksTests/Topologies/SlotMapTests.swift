import DistributedLocksTesting
import NetworkSupport
import Testing

@testable import RedisLocks
@testable import RedisTestSupport
@testable import TestSupport

/// The hash slots of Redis Cluster, the map from slots to primaries, and redirections.
@Suite struct SlotMapTests {
    private static func node(_ port: Int, _ host: String = "h") -> HostAddress { HostAddress(host: host, port: port) }

    private static func map(_ runs: [(first: Int64, last: Int64, host: RESPValue, port: Int64)]) -> SlotMap {
        let entries = runs.map { RESPValue.array([.integer($0), .integer($1), .array([$2, .integer($3)])]) }
        return SlotMap(.array(entries), from: "asked")
    }

    /// The first two are the examples of the specification.
    @Test(arguments: [
        ("123456789", 0x31C3), ("{123456789}.following", 0x31C3), ("a{123456789}{b}", 0x31C3), ("foo", 12_182), ("", 0),
    ])
    func `A key has the slot of its hash tag`(_ key: String, _ slot: Int) {
        #expect(HashSlot.of(Array(key.utf8)) == slot)
    }

    @Test func `A slot map takes the asked host for a missing one, and skips invalid entries`() {
        let map = Self.map([
            (10, 19, .text(""), 2), (0, 9, .null, 1), (20, 29, .text("?"), 3), (30, 16_384, .text("h"), 4),
            (50, 40, .text("h"), 5), (5, 12, .text("h"), 6), (60, 60, .text("h"), 0), (70, 70, .text("::1"), 7),
        ])
        #expect([0, 9, 10, 19].map(map.primary) == [1, 1, 2, 2].map { Self.node($0, "asked") })
        #expect([20, 30, 45, 60, 16_383].allSatisfy { map.primary(of: $0) == nil })
        #expect(map.primary(of: 70) == Self.node(7, "::1"))
    }

    @Test func `A slot map follows moves as a plain table does, and knows which primaries lost slots`() {
        var random = SeededGenerator(seed: 1)
        var map = Self.map([(0, 7, .text("h"), 1), (8, 16_383, .text("h"), 2)])
        let slots = Array(0..<12) + [16_382, 16_383]
        var table = Dictionary(uniqueKeysWithValues: slots.map { ($0, Self.node($0 < 8 ? 1 : 2)) })
        for _ in 0..<500 {
            let slot = slots[Int.random(in: slots.indices, using: &random)]
            let (old, primary) = (map, Self.node(Int.random(in: 1...3, using: &random)))
            let former = table.updateValue(primary, forKey: slot)
            map.move(slot, to: primary)
            #expect(slots.map(map.primary) == slots.map { table[$0] })
            #expect(old.primaries(withSlotsMissingIn: map) == Set([former].compactMap(\.self)).subtracting([primary]))
        }
    }

    @Test(arguments: [
        ("MOVED 7 10.0.0.1:7000", Redirection.moved(to: node(7_000, "10.0.0.1"))),
        ("MOVED 7 ::1:7000", .moved(to: node(7_000, "::1"))), ("ASK 7 :7000", .ask(node(7_000, "asked"))),
        ("MOVED 7 ?:7000", .down), ("MOVED 7", .down), ("CLUSTERDOWN The cluster is down", .down),
        ("TRYAGAIN Multiple keys", .later), ("CROSSSLOT Keys", nil),
    ])
    func `MOVED, ASK, CLUSTERDOWN and TRYAGAIN errors are parsed as redirections`(
        _ text: String,
        _ redirection: Redirection?
    ) {
        #expect(Redirection(RESPError(text: text), from: "asked") == redirection)
    }
}
