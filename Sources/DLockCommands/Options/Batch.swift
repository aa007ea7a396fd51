import DistributedLocks

/// Sends the store requests of a command that is given several locks or leases, such as `dlock release` or
/// `dlock renew`. Every request is sent, even if another fails.
enum Batch {
    private static let maximumConcurrency = 256

    /// Does the work for several items at once, so that a dead server delays no request to another one. The results
    /// come in the order of the items.
    static func run<Item: Sendable, Value: Sendable>(
        _ items: [Item],
        _ work: @escaping @Sendable (Item) async throws -> Value,
        then handle: (Item, Result<Value, any Error>) async -> Void
    ) async {
        var tasks: [Task<Value, any Error>] = []
        for (index, item) in items.enumerated() {
            // Keep a window of tasks started, beginning with the one whose result is due next.
            for next in items[tasks.count..<min(items.count, index + maximumConcurrency)] {
                tasks.append(Task { try await work(next) })
            }
            await handle(item, await tasks[index].result)
        }
    }

    /// Sends `request` for each lease from `dlock acquire`, and passes the replies to `handle`.
    ///
    /// - Returns: The failures. A lease that the store does not have fails with ``UnknownLease``.
    static func ask<Value: Sendable>(
        _ store: some StoreNaming,
        about leases: [DetachedLease],
        _ request: @escaping @Sendable (DetachedLease) async throws -> Value,
        then handle: (DetachedLease, Value) -> Void = { _, _ in }
    ) async -> [(name: LockName, error: any Error)] {
        var failures: [(name: LockName, error: any Error)] = []
        await run(leases, request) { lease, result in
            do {
                handle(lease, try await store.asking { try result.get() })
            } catch {
                failures.append((lease.name, error))
            }
        }
        return failures
    }

    /// Prints all failures but the last one, and throws that: it decides the exit code.
    static func finish(_ failures: [any Error]) throws {
        for failure in failures.dropLast() { Console.error("\(failure)") }
        if let last = failures.last { throw last }
    }
}
