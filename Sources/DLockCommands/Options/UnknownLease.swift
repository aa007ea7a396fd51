import DistributedLocks

/// The store holds no lock under a lease: the lease has ended, or another store has granted it.
struct UnknownLease: ExitingError {
    let loss: LockError
    /// The URL of the store.
    let store: String

    var exitCode: Int32 { DLockExit.lost }

    var description: String { "\(loss); or it belongs to a store other than \(store)" }
}

extension StoreNaming {
    /// Asks the store about a lease.
    ///
    /// - Parameter work: Sends the request.
    /// - Returns: What `work` returns.
    /// - Throws: ``UnknownLease`` if the store does not have the lease; the other errors of `work`.
    func asking<Result>(_ work: () async throws -> Result) async throws -> Result {
        do {
            return try await work()
        } catch let loss as LockError {
            guard case .lost(_, .ended) = loss else { throw loss }
            throw UnknownLease(loss: loss, store: try choice.store.url)
        }
    }
}
