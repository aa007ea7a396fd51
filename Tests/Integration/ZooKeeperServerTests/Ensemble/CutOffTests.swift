import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport

extension EnsembleTests {
    /// Servers that do not hear each other, with clients that still hear them. One test at a time: each has three
    /// servers of its own.
    @Suite(.serialized) struct CutOffTests {
        /// Which way is silent between the leader and a server that follows it.
        enum Silence: CaseIterable {
            case towardsFollower, towardsLeader, both

            func begin(_ follower: TestZooKeeperServer, _ leader: TestZooKeeperServer, _ ensemble: TestEnsemble) {
                if self != .towardsLeader { ensemble.silence(from: leader, to: follower) }
                if self != .towardsFollower { ensemble.silence(from: follower, to: leader) }
            }
        }

        /// Three servers that are patient with each other: a follower that hears nothing goes on serving its clients.
        ///
        /// - Parameters:
        ///   - waitLimit: For how many ticks. A client that keeps trying to resume its session at a server which the
        ///     leader hears, but which does not hear the leader, keeps the session alive until that server gives up.
        ///   - body: Gets the scene.
        /// - Throws: What the body throws.
        private func scene(
            waitLimit: Int = 4_500,
            _ body: (EnsembleScene, _ leader: TestZooKeeperServer, _ followers: [TestZooKeeperServer]) async throws ->
                Void
        ) async throws {
            try await EnsembleScene.with(.init(syncLimit: waitLimit), isPartitionable: true) { scene in
                try await body(scene, try await scene.ensemble.leader(), try await scene.ensemble.followers())
            }
        }

        /// From when on nothing counts that is sent over a silent way: what was under way has arrived.
        private func settled() async throws -> LeaseClock.Instant {
            try await Task.sleep(for: .milliseconds(100))
            return LeaseClock.continuous.now
        }

        @Test(arguments: Silence.allCases)
        func `A holder that only reaches a follower that is cut off has lost the lock before another one gets it`(
            _ silence: Silence
        ) async throws {
            let session = Duration.seconds(6)
            try await scene(waitLimit: 40) { scene, leader, followers in
                let own = try await scene.client(at: followers[0].address, session: session)
                let other = try await scene.client(at: leader.address, session: session)
                let (stay, next) = try await scene.holdAndWait(own, other)
                silence.begin(followers[0], leader, scene.ensemble)
                let end = try await settled()
                let validUntil = try await stay.waitForLoss()
                #expect(validUntil <= end.advanced(by: session))
                let second = try await next.value(after: stay)
                #expect(validUntil <= LeaseClock.continuous.now)
                scene.ensemble.heal()
                try await second.end()
                try await scene.expectHealthy([own, other], after: second.token)
            }
        }

        @Test(arguments: Silence.allCases)
        func `A holder at a follower that is cut off moves to another server, and keeps the lock`(
            _ silence: Silence
        ) async throws {
            try await scene { scene, leader, followers in
                let (own, proxy) = try await scene.client(behindProxyTo: followers[0], session: .seconds(10))
                proxy.redirect(to: followers[1])
                proxy.forget()
                let stay = try await Stay.begin(own, scene, as: "holder")
                silence.begin(followers[0], leader, scene.ensemble)
                try await waitUntil("another connection") { proxy.counts[.handshake] != nil }
                try await stay.lease.waitForRenewal()
                #expect(try await scene.nodes().map(\.czxid) == [Int64(stay.token)])
                #expect(try await stay.end() == .released)
                try await scene.waitFor(claims: 0)
                scene.ensemble.heal()
                try await scene.expectHealthy([own], after: stay.token)
            }
        }

        @Test(arguments: Silence.allCases)
        func `A waiter at a follower that is cut off finds out elsewhere that it is its turn`(
            _ silence: Silence
        ) async throws {
            try await scene { scene, leader, followers in
                let (own, proxy) = try await scene.client(behindProxyTo: followers[0], session: .seconds(10))
                proxy.redirect(to: followers[1])
                proxy.forget()
                let other = try await scene.client(at: leader.address, session: .seconds(10))
                let (stay, next) = try await scene.holdAndWait(other, own)
                let nodes = try await scene.nodes()
                silence.begin(followers[0], leader, scene.ensemble)
                #expect(try await stay.end() == .released)
                let second = try await next.value
                #expect(Int64(second.token) == nodes.map(\.czxid).max(), "it has kept its place")
                // Its own server may have reported the loss in time, which is as good while the session
                // certainly lives.
                #expect(proxy.counts[.handshake] != nil || silence == .towardsLeader)
                try await second.lease.waitForRenewal()
                #expect(proxy.counts[.handshake] != nil)
                try await second.end()
                scene.ensemble.heal()
                try await scene.expectHealthy([own, other], after: second.token)
            }
        }

        @Test func `A waiter that only reaches a follower that is cut off is passed over, and queues again later`()
            async throws
        {
            try await scene { scene, leader, followers in
                let own = try await scene.client(at: followers[0].address, session: .seconds(6))
                let others = try await scene.clients(2, at: leader.address, session: .seconds(10))
                let stay = try await Stay.begin(others[0], scene, as: "holder")
                let late = Task { try await Stay.begin(own, scene, as: "late") }
                try await scene.waitFor(claims: 2)
                let next = Task { try await Stay.begin(others[1], scene, as: "next") }
                try await scene.waitFor(claims: 3)
                Silence.both.begin(followers[0], leader, scene.ensemble)
                #expect(try await stay.end() == .released)
                let second = try await next.value
                scene.ensemble.heal()
                try await scene.waitFor(claims: 2)
                try await second.end()
                let third = try await late.value
                #expect(stay.token < second.token && second.token < third.token)
                try await third.end()
                try await scene.expectHealthy([own] + others, after: third.token)
            }
        }

        @Test func `A follower that is behind is passed by: the client has seen more than that one knows`() async throws
        {
            try await scene { scene, leader, followers in
                let (own, proxy) = try await scene.client(behindProxyTo: leader, session: .seconds(10))
                try await scene.warmUp(own)
                proxy.redirect(to: followers[0])
                scene.ensemble.silence(from: leader, to: followers[0])
                let stay = try await Stay.begin(own, scene, as: "holder")
                proxy.cut()
                try await waitUntil("a refusal") { followers[0].log.contains("Refusing session request") }
                #expect(try await scene.nodes().map(\.czxid) == [Int64(stay.token)])
                proxy.redirect(to: followers[1])
                try await stay.lease.waitForRenewal()
                #expect(try await stay.end() == .released)
                scene.ensemble.heal()
                try await scene.expectHealthy([own], after: stay.token)
            }
        }

        @Test func `A holder at a leader that has been replaced loses the lock before another one gets it`()
            async throws
        {
            let session = Duration.seconds(6)
            try await EnsembleScene.with(.init(syncLimit: 5, initLimit: 10), isPartitionable: true) { scene in
                let (old, followers) = (try await scene.ensemble.leader(), try await scene.ensemble.followers())
                let own = try await scene.client(at: old.address, session: session)
                let (other, _) = try await scene.client(behindProxyTo: followers[0], followers[1], session: session)
                let (stay, next) = try await scene.holdAndWait(own, other)
                scene.ensemble.isolate(old)
                let end = try await settled()
                let validUntil = try await stay.waitForLoss()
                #expect(validUntil <= end.advanced(by: session))
                let second = try await next.value(after: stay)
                #expect(validUntil <= LeaseClock.continuous.now)
                scene.ensemble.heal()
                try await second.end()
                #expect(try await scene.ensemble.followers().contains { $0 === old })
                try await scene.expectHealthy([own, other], after: second.token)
            }
        }

        /// A leader that does not know yet that there is another one goes on answering handshakes, and extends sessions
        /// that the other one ends.
        @Test func `A leader that stood still while it was replaced does not make a lock last longer`() async throws {
            let session = Duration.seconds(12)
            try await EnsembleScene.with(.init(syncLimit: 5, initLimit: 10), isPartitionable: true) { scene in
                let (old, followers) = (try await scene.ensemble.leader(), try await scene.ensemble.followers())
                let (own, proxy) = try await scene.client(behindProxyTo: old, session: session)
                let other = try await scene.client(at: followers[0].address, session: session)
                let (stay, next) = try await scene.holdAndWait(own, other)
                try await old.pause()
                scene.ensemble.isolate(old)
                _ = try await scene.ensemble.leader(among: followers)
                let replaced = LeaseClock.continuous.now
                proxy.forget()
                try await waitUntil("a handshake") { proxy.counts[.handshake] != nil }
                old.resume()
                #expect(try await stay.waitForLoss() <= replaced.advanced(by: session))
                let second = try await next.value(after: stay)
                scene.ensemble.heal()
                try await second.end()
                try await scene.expectHealthy([own, other], after: second.token)
            }
        }
    }
}
