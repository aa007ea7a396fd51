import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport

extension EnsembleTests {
    /// Servers that die, and come back. One test at a time: each has three servers of its own.
    @Suite(.serialized) struct DeathTests {
        enum Victim: CaseIterable {
            case leader, follower
        }

        @Test(arguments: Victim.allCases)
        func `A holder keeps its lock when its server dies, and the waiters go on`(
            _ victim: Victim
        ) async throws {
            try await EnsembleScene.with { scene in
                let (leader, followers) = (try await scene.ensemble.leader(), try await scene.ensemble.followers())
                let dead = victim == .leader ? leader : followers[0]
                let (own, proxy) = try await scene.client(behindProxyTo: dead, session: .seconds(20))
                proxy.redirect(to: followers[1])
                proxy.forget()
                let others = try await scene.clients(3, session: .seconds(20))
                try await survive(dead, scene, own, others)
                #expect(proxy.counts[.handshake] != nil)
            }
        }

        private func survive(
            _ dead: TestZooKeeperServer,
            _ scene: EnsembleScene,
            _ own: LockService,
            _ others: [LockService]
        ) async throws {
            try await Crowd.with(Array(others.dropLast()), scene) { crowd in
                let stay = try await Stay.begin(own, scene, as: "holder")
                let next = Task { try await Stay.begin(others[2], scene, as: "next") }
                try await scene.waitFor(claims: 4)
                let before = try await scene.nodes()
                try await dead.kill()
                try await stay.lease.waitForRenewal()
                _ = try await scene.ensemble.leader(among: scene.ensemble.servers.filter { $0 !== dead })
                #expect(try await scene.nodes().map(\.czxid) == before.map(\.czxid), "every claim has kept its place")
                #expect(try await stay.end() == .released)
                let second = try await next.value(after: stay)
                #expect(before.map(\.czxid).contains(Int64(second.token)))
                #expect(try await second.end() == .released)
                try await crowd.allHaveTurns()
                try await dead.start()
                #expect(try await scene.ensemble.followers().count == 2)
            }
            try await scene.expectHealthy([own] + others)
        }

        @Test(arguments: Victim.allCases)
        func `The majority dies: the lock is lost in time, and goes to the next one when the majority is back`(
            _ victim: Victim
        ) async throws {
            let session = Duration.seconds(6)
            try await EnsembleScene.with { scene in
                let (leader, followers) = (try await scene.ensemble.leader(), try await scene.ensemble.followers())
                let dead = victim == .leader ? [leader, followers[0]] : followers
                let services = try await scene.clients(3, session: session)
                let (stay, next) = try await scene.holdAndWait(services[0], services[1])
                for server in dead { try await server.kill() }
                let end = LeaseClock.continuous.now
                await #expect(throws: LockError.self) {
                    try await services[2].lock(EnsembleScene.name).acquire(timeout: .milliseconds(500))
                }
                // Nothing that has been sent since then can have been confirmed.
                #expect(try await stay.waitForLoss() <= end.advanced(by: session))
                #expect(await stay.lease.release() != .released)
                for server in dead { try server.launch() }
                let second = try await next.value(after: stay)
                #expect(try await second.end() == .released)
                #expect(try await scene.ensemble.followers().count == 2)
                try await scene.expectHealthy(services, after: second.token)
            }
        }

        @Test func `The majority stands still for a moment: the lock is kept`() async throws {
            try await EnsembleScene.with(.init(syncLimit: 100)) { scene in
                let followers = try await scene.ensemble.followers()
                let services = try await scene.clients(2, session: .seconds(12))
                let (stay, next) = try await scene.holdAndWait(services[0], services[1])
                for server in followers { try await server.pause() }
                try await Task.sleep(for: .seconds(2))
                for server in followers { server.resume() }
                try await stay.lease.waitForRenewal()
                #expect(try await stay.end() == .released)
                let second = try await next.value(after: stay)
                #expect(try await second.end() == .released)
                try await scene.expectHealthy(services, after: second.token)
            }
        }

        @Test func `All servers are restarted one after the other, and holders keep their locks`() async throws {
            try await EnsembleScene.with { scene in
                let services = try await scene.clients(4, session: .seconds(20))
                let lease = try await services[3].lock("kept").acquire()
                try await Crowd.with(Array(services.dropLast()), scene) { crowd in
                    for server in scene.ensemble.servers {
                        try await server.restart()
                        #expect(try await scene.ensemble.followers().count == 2)
                        try await crowd.allHaveTurns()
                    }
                }
                try await lease.waitUntilConfirmed()
                #expect(await lease.release() == .released)
                try await scene.expectHealthy(services)
            }
        }
    }
}
