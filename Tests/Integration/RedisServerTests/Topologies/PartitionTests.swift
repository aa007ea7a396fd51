import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport

/// A primary and a holder on a machine of their own, whose cable is pulled.
@Suite struct PartitionTests {
    /// The first primary of a cluster has this name.
    private static let name = "b"

    /// The lease is longer than the grace, and the stale primary would renew it. A node of a cluster would stop by itself
    /// only after its timeout, which stays long.
    @Test(arguments: TopologyKind.allCases)
    func `The holder beside a stale primary stops before another one begins`(_ kind: TopologyKind) async throws {
        guard let machine = try await blocking({ NetworkNamespace() }) else { try skipTest("needs root, and ip") }
        try await kind.with(firstPrimaryOn: machine) { servers in
            let inside = try await ProbeProcess(servers.url + "?restart-grace=9s", on: machine)
            let outside = try await ProbeProcess(servers.url + "?restart-grace=9s")
            let stale = try await servers.primary(of: Self.name)
            let first = try await inside.work("first", under: "\(Self.name) 600000")
            try await outside.queue("second", for: "\(Self.name) 9000")
            try await servers.setDownAfter(milliseconds: 2_000)
            if kind == .cluster { try await stale.must("CONFIG", "SET", "cluster-node-timeout", "600000") }
            try await machine.setPlugged(false)
            // The new primary lacks the lock, as if it had lagged.
            try await servers.successor(of: stale, for: Self.name).must("DEL", Self.name)
            inside.send("acquire other {\(Self.name)}other 9000 3000")
            let grant = try await outside.expect("granted second ").compactMap { Int($0) }
            try await inside.expect("lost first ")
            #expect(try #require(inside.lastWork("first")) < grant[1])
            #expect(first.rawValue < grant[0])
            try await inside.expect("failed other ")

            try await machine.setPlugged(true)
            try await servers.setDownAfter(milliseconds: 2_000)
            try await outside.release("second")
            inside.send("acquire third \(Self.name) 9000")
            let third = try await inside.granted("third")
            #expect(third.rawValue > grant[0])
        }
    }
}
