import Synchronization

/// Ends waits as a cancellation does, but leaves their tasks alone.
///
/// A service that closes while bodies still run must end its waits, and keep its store open. It cannot cancel the
/// callers' tasks, and a task for each request would slow down every lock. So only the steps that can take long
/// listen to this.
package final class Interruption: Sendable {
    private struct State {
        var isRaised = false
        var actions: [Int: @Sendable () -> Void] = [:]
        var lastNumber = 0
    }

    /// For requests that no service has made.
    package static let never = Interruption(executor: nil)

    private let executor: (any TaskExecutor)?
    private let state = Mutex(State())

    /// - Parameter executor: Where the tasks of ``running(_:)`` run; anywhere if `nil`.
    init(executor: (any TaskExecutor)?) {
        self.executor = executor
    }

    /// Ends all waits, also later ones.
    func raise() {
        let former = state.withLock { exchange(&$0, with: State(isRaised: true)) }
        for (_, action) in former.actions.sorted(by: { $0.key < $1.key }) { action() }
    }

    /// For loops with short pauses.
    ///
    /// - Throws: `CancellationError` if it has been raised.
    package func check() throws {
        if state.withLock({ $0.isRaised }) { throw CancellationError() }
    }

    /// Waits for a latch.
    ///
    /// - Throws: `CancellationError` as soon as this is raised, or the task is cancelled.
    package func value<Value>(of latch: Latch<Value>) async throws -> Value {
        let waiter = latch.enter()
        let listener = listen { latch.giveUp(waiter) }
        defer { stopListening(listener) }
        return try await latch.valueUnlessCancelled(for: waiter)
    }

    /// Runs any wait in a task of its own, which is cancelled when this is raised, or the caller is cancelled.
    package func running<Value: Sendable>(_ wait: @escaping @Sendable () async throws -> Value) async throws -> Value {
        guard self !== Self.never else { return try await wait() }
        let task = Task.begun(on: executor, wait)
        let listener = listen { task.cancel() }
        defer { stopListening(listener) }
        return try await task.resultPassingCancellation.get()
    }

    /// Calls `action` when this is raised; at once if it has been.
    ///
    /// - Returns: The number for ``stopListening(_:)``.
    package func listen(_ action: @escaping @Sendable () -> Void) -> Int? {
        let number = state.withLock { state -> Int? in
            guard !state.isRaised else { return nil }
            state.lastNumber += 1
            state.actions[state.lastNumber] = action
            return state.lastNumber
        }
        if number == nil { action() }
        return number
    }

    package func stopListening(_ number: Int?) {
        guard let number else { return }
        state.withLock { $0.actions[number] = nil }
    }
}
