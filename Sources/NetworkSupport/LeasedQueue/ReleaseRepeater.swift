package import DistributedLocks
import Synchronization

/// Sends recent releases again after a failover.
///
/// Replication can lag, so a new primary may lack a release that the old one has confirmed. The lock would then stay
/// held for a whole lease. Repeating is safe: a release names its owner ID, and so does nothing where that claim is
/// already gone. At most one background task sends the repetitions.
package final class ReleaseRepeater: Sendable {
    /// Sends a release, immediate or deferred. Returns `true` if it has to be retried, since the new primary is not
    /// ready.
    package typealias Send = @Sendable (LockClaim, _ keptFor: Duration?) async -> Bool

    private struct State {
        var recent = RecentReleases()
        /// The releases that are still to be repeated, the next one last.
        var due: [RecentReleases.Release] = []
        /// Opens when `due` has been worked off; `nil` while no background task runs.
        var done: Latch<Void>?
    }

    private let send: Send
    private let clock: LeaseClock
    private let random: RandomSource
    private let tasks: BackgroundTasks
    private let state = Mutex(State())

    package init(on platform: ClientPlatform, send: @escaping Send) {
        (clock, random) = (platform.clock, platform.random)
        (tasks, self.send) = (platform.tasks, send)
    }

    /// Whether there is a release that a failover could undo.
    package var hasReleases: Bool { !state.withLock { $0.recent }.all(at: clock.now).isEmpty }

    /// Records a release that the server has confirmed.
    package func released(_ claim: LockClaim, keptUntil: LeaseClock.Instant? = nil) {
        let release = RecentReleases.Release(claim: claim, time: clock.now, keptUntil: keptUntil)
        state.withLock { $0.recent.add(release) }
    }

    /// Repeats the recent releases of the matching locks, whose server may have changed. The latest go first.
    package func serverChanged(where matches: (LockName) -> Bool) {
        let now = clock.now
        let mustStart = state.withLock { state in
            let affected = state.recent.all(at: now).filter { matches($0.claim.name) }
            state.due = state.due.filter { !matches($0.claim.name) } + affected.reversed()
            guard state.done == nil, !state.due.isEmpty else { return false }
            state.done = Latch()
            return true
        }
        guard mustStart else { return }
        tasks.start {
            // One at a time, to limit the load: after a failover all clients do this at once.
            while let release = self.next() { await self.deliver(release) }
        }
    }

    /// Waits until no release is left to repeat, or until the deadline.
    package func finish(until deadline: LeaseClock.Instant) async {
        await state.withLock { $0.done }?.wait(until: deadline, on: clock)
    }

    /// Takes the next release to repeat. If none is left, ends the run and wakes ``finish(until:)``.
    private func next() -> RecentReleases.Release? {
        let (release, done) = state.withLock { state -> (RecentReleases.Release?, Latch<Void>?) in
            let release = state.due.popLast()
            return (release, release == nil ? state.done.take() : nil)
        }
        done?.open(())
        return release
    }

    /// Sends one release, and retries while the new primary is not ready. Other errors are not retried here, since the
    /// next connection starts the repetitions again.
    private func deliver(_ release: RecentReleases.Release) async {
        var backoff = Backoff(random: random)
        while clock.now < release.time.advanced(by: RecentReleases.lifetime) {
            let rest = release.keptUntil.map { clock.now.duration(to: $0) } ?? .zero
            guard await send(release.claim, rest > .zero ? rest : nil) else { return }
            guard await tasks.pause(for: backoff.next(), on: clock) else { return }
        }
    }
}
