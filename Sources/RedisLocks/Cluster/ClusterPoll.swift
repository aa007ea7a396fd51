import DistributedLocks
import NetworkSupport
import Synchronization

/// Asks the other primaries of a cluster whether a node is still a primary; see ``MajorityWatch``.
///
/// It asks only as many as a majority needs, and prefers those with a connection. The others are asked if that takes
/// too long.
final class ClusterPoll: MajorityPolling {
    private struct State {
        var votes = ClusterVotes()
        /// The results for each primary since the last vote, which each grant needs.
        var majorities: [HostAddress: LeaseClock.Instant] = [:]
    }

    private static let spareDelay = Duration.milliseconds(250)

    private let router: ClusterRouter
    private let timeout: Duration
    private let state = Mutex(State())

    private var clock: LeaseClock { router.platform.clock }

    init(_ router: ClusterRouter, timeout: Duration) {
        self.router = router
        self.timeout = timeout
    }

    func lastMajority(for server: ServerName) -> LeaseClock.Instant? {
        guard case .host(let primary) = server else { return nil }
        if let known = state.withLock({ $0.majorities[primary] }) { return known }
        guard let map = router.map else { return nil }
        guard ClusterVotes.neededVotes(in: map) > 0 else { return clock.now }
        return state.withLock { state in
            state.majorities[primary] = state.votes.lastMajority(for: primary, in: map)
            return state.majorities[primary]
        }
    }

    func takeover(by server: ServerName) -> LeaseClock.Instant? {
        if case .host(let node) = server { router.takeover(by: node) } else { nil }
    }

    func poll(about slot: Int) async {
        let start = clock.now
        let deadline = start.advanced(by: timeout)
        try? await router.awaitMap(.oneRound(until: deadline))
        guard let map = router.map, let primary = map.primary(of: slot) else { return }
        let needed = ClusterVotes.neededVotes(in: map)
        guard needed > 0 else { return state.withLock { $0 = State() } }
        let others = map.primaries.filter { $0 != primary }
        let voters = others.filter(router.isConnected) + others.filter { !router.isConnected(to: $0) }
        let isConfirmed = await withTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            for (place, voter) in voters.enumerated() {
                group.addTask { try? await self.ask(voter, after: place < needed ? .zero : Self.spareDelay, deadline) }
            }
            for await _ in group where lastMajority(for: .host(primary)).map({ $0 >= start }) == true { return true }
            return false
        }
        if !isConfirmed { router.watch.scheduleCheck(suspect: primary) }
    }

    private func ask(_ voter: HostAddress, after delay: Duration, _ deadline: LeaseClock.Instant) async throws {
        if delay > .zero { _ = await router.platform.tasks.pause(for: min(delay, timeout / 4), on: clock) }
        try Task.checkCancellation()
        guard let connection = try await router.target(at: voter)?.client.connection(.oneRound(until: deadline)) else {
            return
        }
        let asked = clock.now
        let replies = try await connection.replies(to: [RedisCommand("CLUSTER", "SLOTS")], at: asked, until: deadline)
        guard replies[0].elements != nil, let own = router.map else { return }
        let map = SlotMap(replies[0], from: voter.host, connection.announcements)
        state.withLock { state in
            state.votes.note(map, of: voter, asked: asked, among: own)
            state.majorities = [:]
        }
    }
}
