public import DistributedLocks
import Synchronization

/// A clock that is stopped until a test moves it.
///
/// ```swift
/// let clock = ManualClock()
/// let store = MemoryStore(clock: clock.leaseClock)
/// …
/// await clock.advance(by: .seconds(30))   // leases are renewed on the way, as they would be in real time
/// ```
///
/// ``advance(by:)`` is the way to let time pass: it goes from one sleeper's deadline to the next, and lets all work
/// that is due run before it continues. ``jump(by:)`` moves the time in one step, as for a process that was stopped:
/// leases that were not renewed meanwhile are lost.
///
/// `LockService.close()` waits up to a second on this clock for bodies that have not returned. End them first, or
/// advance the clock.
public final class ManualClock: Clock, Sendable {
    /// A point in the clock's time, counted from its creation.
    public typealias Instant = LeaseClock.Instant

    private struct Sleeper {
        let deadline: Instant
        let continuation: CheckedContinuation<Void, any Error>
    }

    private struct State {
        var now = Instant(offset: .zero)
        private(set) var sleepers: [UInt64: Sleeper] = [:]
        /// The earliest deadline of all sleepers; `nil` if it has to be found anew. Simulations ask for it after each
        /// event.
        private var knownDeadline: Instant?
        var cancelled: Set<UInt64> = []
        var nextNumber: UInt64 = 0
        /// Sleepers that have been resumed, and have not run yet.
        var woken: Set<UInt64> = []
        /// Counts the events of the clock.
        var events: UInt64 = 0

        /// When the first sleeper wants to wake; `nil` without sleepers.
        mutating func nextDeadline() -> Instant? {
            if knownDeadline == nil { knownDeadline = sleepers.values.map(\.deadline).min() }
            return knownDeadline
        }

        mutating func add(_ sleeper: Sleeper, number: UInt64) {
            if let next = nextDeadline() { knownDeadline = min(next, sleeper.deadline) }
            sleepers[number] = sleeper
        }

        mutating func remove(_ number: UInt64) -> Sleeper? {
            guard let sleeper = sleepers.removeValue(forKey: number) else { return nil }
            if sleeper.deadline == knownDeadline { knownDeadline = nil }
            return sleeper
        }

        /// Takes out the sleepers whose deadline has come, earliest first.
        mutating func takeDue() -> [Sleeper] {
            guard let next = nextDeadline(), next <= now else { return [] }
            let due = sleepers.filter { $0.value.deadline <= now }
                .sorted { ($0.value.deadline, $0.key) < ($1.value.deadline, $1.key) }
            woken.formUnion(due.map(\.key))
            return due.compactMap { remove($0.key) }
        }
    }

    private let state = Mutex(State())
    private let startTime: UnixTime

    /// How many sleepers have been resumed and have not run yet.
    var wokenCount: Int { state.withLock { $0.woken.count } }

    /// The number of events so far.
    var eventCount: UInt64 { state.withLock { $0.events } }

    /// Makes a clock that stands at zero. Its ``wallClock`` shows Monday, 1 January 2024, 00:00 UTC: the start of an
    /// hour, a day, a week and a month.
    public convenience init() {
        self.init(startingAt: UnixTime(microseconds: 1_704_067_200_000_000))
    }

    /// Makes a clock that stands at zero, and whose ``wallClock`` shows `time`.
    public init(startingAt time: UnixTime) {
        startTime = time
    }

    /// The current instant.
    public var now: Instant { state.withLock { $0.now } }

    /// One nanosecond.
    public var minimumResolution: Duration { .nanoseconds(1) }

    /// The clock as stores and services take it. Its instants are the same.
    public var leaseClock: LeaseClock {
        var clock = LeaseClock(self, origin: Instant(offset: .zero))
        clock.startTime = startTime
        return clock
    }

    /// The date and time, which move with this clock. A `MemoryStore` on ``leaseClock`` takes the periods of `once`
    /// from it, and the times in a status and a history.
    public var wallClock: WallClock { leaseClock.wallClock }

    /// How many tasks sleep now.
    ///
    /// An idle `PeriodicJobService` is one sleeper, so advancing by a month takes one step. While it waits for the lock
    /// or its body, it has one more timer, for the end of the period.
    public var sleeperCount: Int { state.withLock { $0.sleepers.count } }

    /// When the first sleeper wants to wake; `nil` without sleepers.
    public var nextDeadline: Instant? { state.withLock { $0.nextDeadline() } }

    /// Lets time pass: moves from one sleeper's deadline to the next, and lets all tasks run at each of them until they
    /// wait or sleep again.
    ///
    /// All work that is due is done when this returns, as far as it depends on this clock and on tasks only; for work
    /// that waits for a socket or another process use ``settle(_:)``. Use it also where the system may delay a thread
    /// for long, as on a busy machine: the clock cannot see the task on that thread.
    public func advance(by duration: Duration) async {
        await advance(to: now.advanced(by: duration))
    }

    /// Lets time pass until `instant`; see ``advance(by:)``. Never goes back.
    public func advance(to instant: Instant) async {
        await Quiescence(of: self).reached()
        while let next = nextDeadline, next <= instant {
            jump(to: next)
            await Quiescence(of: self).reached()
        }
        jump(to: instant)
        await Quiescence(of: self).reached()
    }

    /// Advances the time in one step, and resumes all sleepers whose deadline has come; see ``jump(to:)``.
    public func jump(by duration: Duration) {
        jump(to: now.advanced(by: duration))
    }

    /// Moves the time to `instant` in one step, never back, and resumes all sleepers whose deadline has come, earliest
    /// first.
    ///
    /// A process that was stopped sees such a jump when it resumes. No task has run in between; resumed sleepers run
    /// when the scheduler lets them.
    public func jump(to instant: Instant) {
        let due = state.withLock { state in
            state.now = max(state.now, instant)
            return state.takeDue()
        }
        for sleeper in due { sleeper.continuation.resume() }
    }

    /// Suspends until the time has been moved to `deadline`; throws `CancellationError` at once on cancellation.
    public func sleep(until deadline: Instant, tolerance: Duration? = nil) async throws {
        let number = state.withLock { state in
            state.nextNumber += 1
            return state.nextNumber
        }
        defer { arrive(number) }
        try await withTaskCancellationHandler {
            try await withCheckedThrowingContinuation { continuation in
                enter(Sleeper(deadline: deadline, continuation: continuation), number: number)
            }
        } onCancel: {
            cancel(number)
        }
    }

    /// Waits, without moving the time, until `condition` is true, giving other tasks the chance to run.
    ///
    /// - Returns: Whether the condition became true within a generous number of tries.
    @discardableResult
    public func settle(_ condition: @Sendable () async throws -> Bool) async rethrows -> Bool {
        for attempt in 0..<100_000 {
            if try await condition() { return true }
            if attempt % 1_000 == 999 { try? await ContinuousClock().sleep(for: .milliseconds(1)) }
            await Task.yield()
        }
        return false
    }

    private enum Entry {
        case sleeping
        case due
        case cancelled
    }

    private func enter(_ sleeper: Sleeper, number: UInt64) {
        let entry = state.withLock { state -> Entry in
            if state.cancelled.remove(number) != nil { return .cancelled }
            state.events += 1
            if sleeper.deadline <= state.now { return .due }
            state.add(sleeper, number: number)
            return .sleeping
        }
        switch entry {
        case .sleeping: break
        case .due: sleeper.continuation.resume()
        case .cancelled: sleeper.continuation.resume(throwing: CancellationError())
        }
    }

    /// A sleeper goes on.
    private func arrive(_ number: UInt64) {
        state.withLock { state in
            state.events += 1
            state.woken.remove(number)
        }
    }

    private func cancel(_ number: UInt64) {
        let sleeper = state.withLock { state -> Sleeper? in
            if let sleeper = state.remove(number) {
                state.woken.insert(number)
                return sleeper
            }
            state.cancelled.insert(number)
            return nil
        }
        sleeper?.continuation.resume(throwing: CancellationError())
    }
}
