/// The facet of a store whose ``LockStore/release(_:)`` reaches only the claims of the same store object.
package protocol WaiterRemoving: LockStore {
    /// Removes a waiting claim of any client from its queue. A client that still runs queues it again.
    func removeWaiter(_ claim: LockClaim) async throws
}

extension LockStore {
    /// See ``WaiterRemoving/removeWaiter(_:)``.
    package func forceWithdrawal(of claim: LockClaim) async throws {
        if let store = self as? any WaiterRemoving { return try await store.removeWaiter(claim) }
        _ = try await release(claim)
    }
}
