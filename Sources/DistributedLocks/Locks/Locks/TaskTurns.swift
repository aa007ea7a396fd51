import DequeModule
import Synchronization

/// Lets other tasks run while some tasks ask for locks without a break.
///
/// Uncontended locks never have to suspend. So after a whole turn of requests, one of the requesting tasks yields.
/// Usually it continues at once, and a new turn begins.
///
/// If it does not, many tasks have begun at once and fill the queue of the executor; a task that has slept would wait
/// for the requests of all of them. So the other requesting tasks suspend here, which takes a fraction of the time of a
/// request. Once the first task has continued, they follow, a few at a time, in the order of their calls.
///
/// The choice depends only on the clock and the order of the requests, so that simulations are repeatable. During a
/// turn a call only reads one number.
struct TaskTurns: Sendable {
    /// The step of a task before its request.
    enum Step: Hashable, Sendable {
        case proceed
        case yield
        /// Yield, and call ``TaskTurns/begin(at:)`` then.
        case lead
        /// Suspend until the tasks before it have begun their requests.
        case queue
    }

    private struct State {
        /// When a task yielded that has not continued yet.
        var yieldTime: LeaseClock.Instant?
        var tasks = Deque<CheckedContinuation<Void, Never>>()
    }

    private final class Storage: Sendable {
        /// When the present turn ends, in ticks.
        let end = Atomic(Int64.min)
        let state = Mutex(State())
    }

    /// How long locks may be taken without a break.
    static let length = Duration.milliseconds(1)
    /// How long a task that yields may take to continue before others queue. Dozens of tasks that work all the time
    /// take less.
    private static let longestRound = Duration.milliseconds(5)
    /// After a pause that is longer than this a new turn begins.
    private static let memory = Duration.milliseconds(10)
    /// A request that took longer than this had to wait, and did not occupy a thread meanwhile.
    private static let longestWithoutWait = Duration.microseconds(100)
    /// How many queued tasks continue at a time.
    private static let width = 16

    private let storage = Storage()

    /// Whether the present turn has ended, so that the calling task has to ``pass(at:on:isolation:)``.
    func hasEnded(at now: LeaseClock.Instant) -> Bool {
        now.offset.ticks >= storage.end.load(ordering: .relaxed)
    }

    /// Suspends the calling task if it is the turn of others.
    func pass(
        at now: LeaseClock.Instant,
        on clock: LeaseClock,
        isolation: isolated (any Actor)? = #isolation
    ) async {
        switch step(at: now, canQueue: isolation == nil && Self.sharesThreads) {
        case .proceed: return
        case .yield: await Task.yield()
        case .lead:
            await Task.yield()
            begin(at: clock.now)
        case .queue:
            await withCheckedContinuation { enter($0) }
            resume(atMost: 1)
        }
    }

    /// Decides when a task begins its request.
    ///
    /// - Parameters:
    ///   - now: The present time.
    ///   - canQueue: Whether the task runs on Swift's default executor. Others are never queued.
    /// - Returns: The step before the request.
    func step(at now: LeaseClock.Instant, canQueue: Bool) -> Step {
        storage.state.withLock { state in
            let end = storage.end.load(ordering: .relaxed)
            guard now.offset.ticks >= end else { return .proceed }
            if canQueue {
                if let yieldTime = state.yieldTime {
                    return yieldTime.duration(to: now) >= Self.longestRound ? .queue : .proceed
                }
                if !state.tasks.isEmpty { return .queue }
            }
            let isAfterPause = now.offset.ticks > end &+ Self.memory.ticks
            if isAfterPause || !canQueue {
                extend(from: now)
                return isAfterPause ? .proceed : .yield
            }
            state.yieldTime = now
            return .lead
        }
    }

    /// Begins a new turn, and lets the first of the queued tasks continue.
    func begin(at now: LeaseClock.Instant) {
        extend(from: now)
        storage.state.withLock { $0.yieldTime = nil }
        resume(atMost: Self.width)
    }

    /// Begins a new turn if a request had to wait: its thread was free for other tasks.
    func acquired(after wait: Duration, at now: LeaseClock.Instant) {
        if wait > Self.longestWithoutWait { extend(from: now) }
    }

    private func extend(from now: LeaseClock.Instant) {
        storage.end.store((now.offset + Self.length).ticks, ordering: .relaxed)
    }

    private func enter(_ task: CheckedContinuation<Void, Never>) {
        let isQueued = storage.state.withLock { state in
            guard state.yieldTime != nil || !state.tasks.isEmpty else { return false }
            state.tasks.append(task)
            return true
        }
        if !isQueued { task.resume() }
    }

    private func resume(atMost count: Int) {
        let tasks = storage.state.withLock { state in
            let first = Array(state.tasks.prefix(count))
            state.tasks.removeFirst(first.count)
            return first
        }
        for task in tasks { task.resume() }
    }

    /// Whether the calling task runs on Swift's default executor, at a priority that lets it wait there.
    private static var sharesThreads: Bool {
        Task.currentPriority >= .medium && withUnsafeCurrentTask { $0?.unownedTaskExecutor == nil }
    }
}

extension Duration {
    /// In units of 2^40 attoseconds (1.1 µs), which cost a shift instead of a division.
    fileprivate var ticks: Int64 { Int64(truncatingIfNeeded: attoseconds >> 40) }
}
