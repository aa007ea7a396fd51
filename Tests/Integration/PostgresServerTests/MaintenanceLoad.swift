import DistributedLocks
import PostgresLocks
import TestSupport
import Testing

/// Clients that take turns at one lock, while another lock has a holder and a waiter.
///
/// No lease expires within a test, so a lost release or a forgotten waiter stops the turns.
struct MaintenanceLoad: Sendable {
    private struct Turns {
        var isTaken = false
        var lastToken: FencingToken?
        var counts = [Int](repeating: 0, count: MaintenanceLoad.clientCount)
        var isDone = false
    }

    private static let clientCount = 3
    private static let options = LockOptions(ttl: longLease)

    private let url: String
    private let turns = Shared(Turns())

    init(at url: String) {
        self.url = url
    }

    /// Runs the steps under load. Expects exclusion, increasing tokens, and that no client sees an error or a loss.
    func check(_ steps: () async throws -> Void) async throws {
        let services = try (0..<Self.clientCount).map { _ in LockService(try PostgresStore(url)) }
        try await closing(all: services) { services in
            let held = try await services[0].lock("held", options: Self.options).acquire()
            let waiter = try await services[1].lock("held", options: Self.options).queue()
            try await withThrowingDiscardingTaskGroup { group in
                for (client, service) in services.enumerated() {
                    group.addTask { try await work(as: client, on: service) }
                }
                defer { turns.withLock { $0.isDone = true } }
                try await waitForTurnsOfAll()
                try await steps()
                try await waitForTurnsOfAll()
            }
            #expect(try await services[2].status(of: "held").holders.map(\.token) == [held.fencingToken])
            #expect(held.loss == nil)
            await held.release()
            try await waiter.turn(after: held)
        }
    }

    private func waitForTurnsOfAll() async throws {
        let goals = turns.withLock { $0.counts.map { $0 + 3 } }
        try await waitUntil("further turns of each client") {
            turns.withLock { zip($0.counts, goals).allSatisfy { $0 >= $1 } }
        }
    }

    private func work(as client: Int, on service: LockService) async throws {
        while !turns.withLock({ $0.isDone }) {
            let lease = try await service.lock("busy", options: Self.options).acquire(timeout: waitTimeout)
            begin(under: lease)
            try await Task.sleep(for: .milliseconds(5))
            #expect(lease.loss == nil)
            turns.withLock { turns in
                turns.isTaken = false
                turns.counts[client] += 1
            }
            await lease.release()
        }
    }

    private func begin(under lease: Lease) {
        let before = turns.withLock { turns in
            let before = turns
            turns.isTaken = true
            turns.lastToken = lease.fencingToken
            return before
        }
        #expect(!before.isTaken, "two holders at once")
        if let last = before.lastToken { #expect(lease.fencingToken > last) }
    }
}
