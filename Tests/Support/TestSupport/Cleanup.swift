package import DistributedLocks

/// Runs a body, and then the cleanup, however the body ends.
package func withCleanup<Value>(
    _ cleanup: () async throws -> Void,
    _ body: () async throws -> Value
) async throws -> Value {
    let value: Value
    do {
        value = try await body()
    } catch {
        try await cleanup()
        throw error
    }
    try await cleanup()
    return value
}

/// Runs a body with a service, and closes the service afterwards.
package func closing<Value>(_ service: LockService, _ body: (LockService) async throws -> Value) async throws -> Value {
    try await withCleanup({ await service.close() }) { try await body(service) }
}

/// Runs a body with services, and closes them all at once afterwards.
package func closing<Value>(all services: [LockService], _ body: ([LockService]) async throws -> Value) async throws
    -> Value
{
    try await withCleanup {
        await withTaskGroup(of: Void.self) { group in
            for service in services { group.addTask { await service.close() } }
        }
    } _: {
        try await body(services)
    }
}
