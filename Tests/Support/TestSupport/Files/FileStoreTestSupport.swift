import DistributedLocks
import DistributedLocksTesting
import Testing

/// A claim for a fresh owner.
func claim(_ name: String, _ mode: LockMode = .exclusive) throws -> LockClaim {
    LockClaim(name: try LockName(name), mode: mode, owner: OwnerID(from: .system))
}

extension FileStore {
    func acquire(_ claim: LockClaim, _ waitLimit: WaitLimit = .unlimited) async throws -> Acquisition {
        let holder = Holder(host: "test", processID: 1, label: "\(claim.mode)")
        return try await acquire(LockRequest(claim: claim, holder: holder, ttl: .seconds(30), waitLimit: waitLimit))
    }

    /// Acquires, and expects a grant.
    func take(
        _ claim: LockClaim,
        _ waitLimit: WaitLimit = .unlimited,
        sourceLocation: SourceLocation = #_sourceLocation
    ) async throws -> Grant {
        try #require(try await acquire(claim, waitLimit).grant, "not granted", sourceLocation: sourceLocation)
    }

    /// Begins to wait in another task, and returns when the request is in the queue.
    func queue(_ claim: LockClaim) async throws -> Task<Acquisition, any Error> {
        let task = Task { try await acquire(claim) }
        try await waitUntil("\(claim.name) is queued") {
            try await status(of: claim.name).waiters.contains { $0.owner == claim.owner }
        }
        return task
    }
}

extension Grant {
    /// Records the losses that the signal reports.
    func losses() -> Recorder<LossReason> {
        let lost = Recorder<LossReason>()
        lossSignal?.listen { lost.add($0) }
        return lost
    }
}

extension LockError {
    /// The reason of the error `storeFailed`; empty for other errors.
    var failure: String {
        if case .storeFailed(_, let reason) = self { reason } else { "" }
    }
}

/// Several stores in one directory: as many sessions, as if they were processes.
struct StoreRoom {
    let directory: TemporaryFolder

    init() throws {
        directory = TemporaryFolder()
    }

    var path: String { directory.path + "/locks" }

    func store(
        clock: LeaseClock = .continuous,
        wallClock: WallClock = .system,
        _ change: (inout FileStoreConfiguration) -> Void = { _ in }
    ) throws -> FileStore {
        var configuration = FileStoreConfiguration(directory: path)
        change(&configuration)
        return try FileStore(configuration, clock: clock, wallClock: wallClock)
    }

    /// Runs `body` with two stores, which are closed afterwards.
    func withStores(_ body: (FileStore, FileStore) async throws -> Void) async throws {
        let (first, second) = (try store(), try store())
        do {
            try await body(first, second)
        } catch {
            await first.close()
            await second.close()
            throw error
        }
        await first.close()
        await second.close()
    }
}
