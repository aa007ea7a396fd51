package import DistributedLocks
import Synchronization

/// Repeats recent releases at a new primary.
///
/// A release that reached only the former primary would leave the lock at the new one for a whole lease. A repetition
/// compares the owner, and so does nothing where the first one has arrived.
package final class ReleaseRepeater: Sendable {
    /// Sends a release, for now or after a delay. Returns whether to retry, since the new primary is not ready.
    package typealias Send = @Sendable (LockClaim, _ keptFor: Duration?) async -> Bool

    private struct State {
        var recent = RecentReleases()
        /// The releases that are still to be repeated, the next one last.
        var due: [RecentReleases.Release] = []
        /// Opens when none is left; `nil` while none is being repeated.
        var done: Latch<Void>?
    }

    private let send: Send
    private let clock: LeaseClock
    private let random: RandomSource
    private let tasks: BackgroundTasks
    private let state = Mutex(State())

    /// Makes an instance that knows of no release.
    package init(on platform: ClientPlatform, send: @escaping Send) {
        (clock, random) = (platform.clock, platform.random)
        (tasks, self.send) = (platform.tasks, send)
    }

    /// Whether there is a release that a failover could undo.
    package var hasReleases: Bool { !state.withLock { $0.recent }.all(at: clock.now).isEmpty }

    /// A server has confirmed a release.
    package func released(_ claim: LockClaim, keptUntil: LeaseClock.Instant? = nil) {
        let release = RecentReleases.Release(claim: claim, time: clock.now, keptUntil: keptUntil)
        state.withLock { $0.recent.add(release) }
    }

    /// Some locks may have another server now.
    package func serverChanged(where isMeant: (LockName) -> Bool) {
        let now = clock.now
        let mustStart = state.withLock { state in
            let affected = state.recent.all(at: now).filter { isMeant($0.claim.name) }
            state.due = state.due.filter { !isMeant($0.claim.name) } + affected.reversed()
            guard state.done == nil, !state.due.isEmpty else { return false }
            state.done = Latch()
            return true
        }
        guard mustStart else { return }
        tasks.start {
            // One at a time: after a failover all clients do this.
            while let release = self.next() { await self.deliver(release) }
        }
    }

    /// Waits until no release is left to repeat, or until the deadline.
    package func finish(until deadline: LeaseClock.Instant) async {
        await state.withLock { $0.done }?.wait(until: deadline, on: clock)
    }

    private func next() -> RecentReleases.Release? {
        let (release, done) = state.withLock { state -> (RecentReleases.Release?, Latch<Void>?) in
            let release = state.due.popLast()
            return (release, release == nil ? state.done.take() : nil)
        }
        done?.open(())
        return release
    }

    /// Retries while the new primary is not ready. After any other error the next connection starts anew.
    private func deliver(_ release: RecentReleases.Release) async {
        var backoff = Backoff(random: random)
        while clock.now < release.time.advanced(by: RecentReleases.lifetime) {
            let rest = release.keptUntil.map { clock.now.duration(to: $0) } ?? .zero
            guard await send(release.claim, rest > .zero ? rest : nil) else { return }
            guard await tasks.pause(for: backoff.next(), on: clock) else { return }
        }
    }
}
