import Synchronization

/// Lets the tasks that want the same reading of a name share it, so that a burst of them costs a few reads.
///
/// A task only joins a read that has not begun. So it never gets a value from before its call.
package final class SharedReads<Value: Sendable>: Sendable {
    private typealias Outcome = Latch<Result<Value, any Error>>

    private struct Reads {
        var running = 0
        /// The read that begins next.
        var next: Outcome?
    }

    private let limit: Int
    private let names = Mutex<[LockName: Reads]>([:])
    /// The names that a task is reading for itself.
    private let alone = Mutex<Set<LockName>>([])

    /// - Parameter limit: How many reads of one name may be under way.
    package init(atATime limit: Int) {
        self.limit = limit
    }

    /// Waits for a read. A cancellation ends only the wait.
    ///
    /// - Parameters:
    ///   - name: What is read.
    ///   - executor: Where `read` runs; anywhere if `nil`.
    ///   - read: Makes the value, with all work that the tasks have in common. It has to be the same for each call.
    /// - Returns: The value.
    /// - Throws: The error of that read, or of one that it has waited for; `CancellationError`.
    package func value(
        of name: LockName,
        on executor: (any TaskExecutor)?,
        _ read: @escaping @Sendable () async throws -> Value
    ) async throws -> Value {
        try Task.checkCancellation()
        let (outcome, needsTask) = names.withLock { names in
            var reads = names[name] ?? Reads()
            let outcome = reads.next ?? Outcome()
            let needsTask = reads.next == nil && reads.running < limit
            if needsTask { reads.running += 1 }
            reads.next = outcome
            names[name] = reads
            return (outcome, needsTask)
        }
        if needsTask { Task(executorPreference: executor) { await self.run(name, read) } }
        return try await outcome.value().get()
    }

    /// The same, but a task that finds no read under way reads for itself. So a lone request needs no further task.
    func valueOrOwnRead(
        of name: LockName,
        on executor: (any TaskExecutor)?,
        _ read: @escaping @Sendable () async throws -> Value
    ) async throws -> Value {
        guard names.withLock({ $0[name] == nil }), alone.withLock({ $0.insert(name).inserted }) else {
            return try await value(of: name, on: executor, read)
        }
        defer { alone.withLock { _ = $0.remove(name) } }
        return try await read()
    }

    private func run(_ name: LockName, _ read: () async throws -> Value) async {
        while let outcome = takeNextOrEnd(of: name) {
            do {
                outcome.open(.success(try await read()))
            } catch {
                outcome.open(.failure(error))
                // Otherwise a silent store would cost these tasks two timeouts.
                names.withLock { $0[name]?.next.take() }?.open(.failure(error))
            }
        }
    }

    private func takeNextOrEnd(of name: LockName) -> Outcome? {
        names.withLock { names in
            if let next = names[name]?.next.take() { return next }
            names[name]?.running -= 1
            if names[name]?.running == 0 { names[name] = nil }
            return nil
        }
    }
}
