import Synchronization

/// A value that arrives once, and any number of tasks that wait for it.
///
/// Cancellation does not end a wait, except in ``value()``. Another task can end it with ``giveUp(_:)``.
package final class Latch<Value: Sendable>: Sendable {
    private struct State {
        var value: Value?
        var waiters: [Int: CheckedContinuation<Value?, Never>?] = [:]
        var nextWaiter = 0
    }

    private let state = Mutex(State())

    /// Makes a latch that is closed.
    package init() {}

    /// The value, if it has arrived.
    package var current: Value? { state.withLock { $0.value } }

    /// Delivers the value to the waiters in the order in which they came; only the first call counts.
    package func open(_ value: Value) {
        let waiters = state.withLock { state in
            guard state.value == nil else { return [CheckedContinuation<Value?, Never>]() }
            state.value = value
            defer { state.waiters = [:] }
            // One waiter, as a rule. No key path: generic code would look it up each time.
            if state.waiters.count == 1, let only = state.waiters.first { return [only.value].compactMap { $0 } }
            return state.waiters.sorted { $0.key < $1.key }.compactMap { $0.value }
        }
        for waiter in waiters { waiter.resume(returning: value) }
    }

    /// Registers a waiter, which can be made to give up before it begins to wait.
    package func enter() -> Int {
        state.withLock { state in
            state.nextWaiter += 1
            if state.value == nil { state.waiters[state.nextWaiter] = .some(nil) }
            return state.nextWaiter
        }
    }

    /// Waits for the value; `nil` if the waiter was made to give up.
    package func value(for waiter: Int) async -> Value? {
        await withCheckedContinuation { continuation in
            let answer = state.withLock { state -> Value?? in
                if let value = state.value { return .some(value) }
                guard state.waiters[waiter] != nil else { return .some(nil) }
                state.waiters[waiter] = .some(continuation)
                return nil
            }
            if let answer { continuation.resume(returning: answer) }
        }
    }

    /// Makes a waiter return `nil`.
    package func giveUp(_ waiter: Int) {
        let continuation = state.withLock { $0.waiters.removeValue(forKey: waiter) }
        if let continuation, let continuation { continuation.resume(returning: nil) }
    }

    /// Whether no task waits here.
    package var isDeserted: Bool { state.withLock { $0.waiters.isEmpty } }

    /// Waits for the value.
    ///
    /// - Throws: `CancellationError` as soon as the task is cancelled.
    package func value() async throws -> Value {
        try await valueUnlessCancelled(for: enter())
    }

    /// The same for a waiter that has been registered; it also throws if that is made to give up.
    func valueUnlessCancelled(for waiter: Int) async throws -> Value {
        let value = await withTaskCancellationHandler {
            await self.value(for: waiter)
        } onCancel: {
            giveUp(waiter)
        }
        guard let value else { throw CancellationError() }
        return value
    }

    /// Waits for the value until an instant, or until the task is cancelled.
    package func wait(until instant: LeaseClock.Instant, on clock: LeaseClock) async {
        guard current == nil else { return }
        await withTaskGroup(of: Void.self) { group in
            group.addTask { _ = try? await self.value() }
            group.addTask { try? await clock.sleep(until: instant) }
            await group.next()
            group.cancelAll()
        }
    }
}
