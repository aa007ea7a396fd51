@testable import DistributedLocks

/// What a server must remember through a crash and a failover. Each is made under the name `job`.
enum RememberedWrite: CaseIterable {
    case mark, outcome, sequence, detachedLease, minimumHold

    private static let day = Duration.seconds(86_400)

    /// Makes the write, and calls `work` where work relies on it.
    func make(_ client: LockService, work: @escaping @Sendable () async throws -> Void = {}) async throws {
        let lock = try client.lock("job")
        switch self {
        case .mark: _ = try await lock.once(per: Self.day) { _ in try await work() }
        case .outcome: _ = try await lock.once(in: "1", guarantee: .atLeastOnce) { _ in try await work() }
        case .sequence: try await lock.withLock(sequence: 412) { _ in try await work() }
        case .detachedLease:
            _ = try await lock.acquire().detach(ttl: Self.day)
            try await work()
        case .minimumHold:
            try await client.lock("job", options: LockOptions(holdAtLeast: Self.day)).withLock { _ in try await work() }
        }
    }

    func isRemembered(_ client: LockService) async throws -> Bool {
        switch self {
        case .mark, .outcome: try await client.lock("job").lastRun() != nil
        case .sequence: try await client.lock("job").highestSequence() == 412
        case .detachedLease, .minimumHold:
            try await client.status(of: "job").holders.first?.remaining ?? .zero > .seconds(3_600)
        }
    }
}
