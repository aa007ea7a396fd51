import DistributedLocks
import Foundation
import RedisLocks
import TestSupport
import Testing

@testable import ServerSupport

/// Many processes on a server that restarts empty. Only `scripts/chaos` runs this.
@Suite(.serialized, .enabled(if: ProcessInfo.processInfo.environment["DLOCK_CHAOS_SERVER"] != nil))
struct RedisGraceChaosTests {
    private let options = ChaosOptions()

    /// The workload detaches some leases for twice the usual time.
    private var grace: Duration { options.ttl * 2 }

    @Test(arguments: [true, false])
    func `A server that loses its data has two holders only without a restart grace`(hasGrace: Bool) async throws {
        let query = "?timeout=1s&connect-timeout=1s" + (hasGrace ? "&restart-grace=\(grace.writtenText)" : "")
        try await TestRedisServer.with { server in
            let overlaps = Shared<Int>(0)
            let restart = ChaosFault("the server started without its data", loss: .notes) { _ in
                if try await restartHasTwoHolders(server, query) { overlaps.withLock { $0 += 1 } }
            }
            // A short run may never draw this fault.
            try await restart.happen(.zero)
            let report = try await ChaosRun.run(
                at: [ChaosPlace(server.url + query)],
                options,
                faults: [restart],
                peers: [try ChaosPeers(commandsAt: server.url + query, "z", for: options.duration)],
                remains: { try await options.remains(at: server.url, server.remainsOfLocks) }
            )
            if hasGrace { report.check() }
            let count = overlaps.withLock { $0 }
            #expect(hasGrace ? count == 0 : count > 0)
        }
    }

    /// Restarts the server under a holder that is cut off. The other holders learn of their loss as soon as they
    /// reconnect, so they seldom overlap even without a grace.
    private func restartHasTwoHolders(_ server: TestRedisServer, _ query: String) async throws -> Bool {
        let isHeldTwice = Shared<Bool>(false)
        try await FaultProxy<ProxiedRedis>.with(ports: [server.port]) { proxy in
            let clients = try [proxy.port, server.port].map { port in
                LockService.quiet(try RedisStore("redis://127.0.0.1:\(port)\(query)"))
            }
            try await closing(all: clients) { clients in
                // After a wait, a part of the lease would have passed already.
                _ = try await clients[0].acquire("cut-off", ttl: grace).release()
                let first = try await clients[0].acquire("cut-off", ttl: grace)
                proxy.refuse()
                try await server.kill()
                try await server.restart(keepingData: false)
                let second = try await clients[1].acquire("cut-off", ttl: grace)
                isHeldTwice.withLock { $0 = first.state.isValid }
                await second.release()
            }
        }
        return isHeldTwice.withLock { $0 }
    }
}
