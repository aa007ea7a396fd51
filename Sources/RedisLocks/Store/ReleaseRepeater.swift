import DistributedLocks
import NetworkSupport
import Synchronization

/// Repeats recent releases at a new primary.
///
/// A release that reached only the former primary would leave the lock at the new one for a whole lease. A repetition
/// compares the owner, and so does nothing where the first one has arrived.
final class ReleaseRepeater: Sendable {
    private struct State {
        var recent = RecentReleases()
        /// The releases that are still to be repeated, the next one last.
        var due: [RecentReleases.Release] = []
        /// Opens when none is left; `nil` while none is being repeated.
        var done: Latch<Void>?
    }

    private let calls: ScriptCalls
    private let random: RandomSource
    private let tasks: BackgroundTasks
    private let timers: Timers
    private let state = Mutex(State())

    /// Makes an instance if the configuration can lead to another primary.
    init?(calls: ScriptCalls, random: RandomSource, tasks: BackgroundTasks, timers: Timers) {
        guard calls.configuration.topology != .server || calls.configuration.namesGroup else { return nil }
        self.calls = calls
        self.random = random
        self.tasks = tasks
        self.timers = timers
    }

    /// Whether there is a release that a failover could undo.
    var hasReleases: Bool { !state.withLock { $0.recent }.all(at: calls.clock.now).isEmpty }

    /// A server has confirmed a release.
    func released(_ owner: OwnerID, _ keys: LockKeys, keptUntil: LeaseClock.Instant? = nil) {
        let release = RecentReleases.Release(owner: owner, keys: keys, time: calls.clock.now, keptUntil: keptUntil)
        state.withLock { $0.recent.add(release) }
    }

    /// Some slots may have another server now.
    func serverChanged(in slots: RouterEvents.Slots) {
        let now = calls.clock.now
        let mustStart = state.withLock { state in
            let affected = state.recent.all(at: now).filter { slots($0.keys.slot) }
            state.due = state.due.filter { !slots($0.keys.slot) } + affected.reversed()
            guard state.done == nil, !state.due.isEmpty else { return false }
            state.done = Latch()
            return true
        }
        guard mustStart else { return }
        tasks.start {
            // One at a time: after a failover all clients do this.
            while let release = self.next() { await self.send(release) }
        }
    }

    /// Waits until no release is left to repeat, or until the deadline.
    func finish(until deadline: LeaseClock.Instant) async {
        guard let done = state.withLock({ $0.done }) else { return }
        let waiter = done.enter()
        let ticket = timers.schedule(at: deadline) { done.giveUp(waiter) }
        defer { timers.cancel(ticket) }
        _ = await done.value(for: waiter)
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
    private func send(_ release: RecentReleases.Release) async {
        let clock = calls.clock
        var backoff = Backoff(random: random)
        while clock.now < release.time.advanced(by: RecentReleases.lifetime) {
            let rest = release.keptUntil.map { clock.now.duration(to: $0) } ?? .zero
            do {
                let kept = rest > .zero ? rest : nil
                _ = try await calls.run(ReleaseRequest(owner: release.owner, keys: release.keys, keptFor: kept))
                return
            } catch let error as RESPError where error.isTransient || error.lacksReplicas {
                try? await clock.sleep(for: backoff.next())
            } catch {
                return
            }
        }
    }
}
