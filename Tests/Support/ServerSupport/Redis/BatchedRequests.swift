import DistributedLocks
import TestSupport

@testable import RedisLocks

/// Requests that leave together as one script.
enum BatchedRequests {
    typealias Attempt = Task<Acquisition, any Error>
    static let ttl = longLease

    static func request(_ name: String, _ mode: LockMode = .exclusive, _ limit: WaitLimit = .unlimited) throws
        -> LockRequest
    {
        let claim = LockClaim(name: try LockName(name), mode: mode, owner: OwnerID(from: .system))
        return LockRequest(claim: claim, holder: Holder(), ttl: ttl, waitLimit: limit)
    }

    /// Sends requests in one turn of the event loop.
    static func send(_ requests: [LockRequest], to store: RedisStore) async -> [Attempt] {
        await Task(executorPreference: store.executor) {
            requests.map { request in Task(executorPreference: store.executor) { try await store.acquire(request) } }
        }.value
    }

    static func isGranted(_ attempt: Attempt) async throws -> Bool {
        if case .granted = try await attempt.value { true } else { false }
    }
}
