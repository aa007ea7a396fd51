extension LockService {
    /// Whether requests may cross a network. Locks that end with their process are in a folder or in memory.
    var isRemote: Bool { capabilities.lifetime != .process }

    /// Makes a request for each item, in one round trip. The caller bounds their number.
    ///
    /// - Returns: All results, in the order of the items.
    func together<Item: Sendable, Value: Sendable>(
        _ items: [Item],
        _ request: @escaping @Sendable (Item) async throws -> Value
    ) async -> [Result<Value, any Error>] {
        if Task.isCancelled { return items.map { _ in .failure(CancellationError()) } }
        let tasks = items.map { item in Task.begun(on: configuration.taskExecutor) { try await request(item) } }
        return await withTaskCancellationHandler {
            var results: [Result<Value, any Error>] = []
            for task in tasks { results.append(await task.result) }
            return results
        } onCancel: {
            for task in tasks { task.cancel() }
        }
    }

    /// Releases leases without waiting for a server's answer. ``close()`` and ``drain()`` wait for it.
    func sendRelease(of leases: [Lease]) async {
        for lease in leases { lease.beginRelease() }
        if !isRemote { await LeaseGroup(leases: leases).release() }
    }
}
