package import DistributedLocks
package import Testing

extension Lease {
    /// Why the lease was lost; `nil` if it was not.
    package var loss: LossReason? { state.lossReason }

    /// The fencing token as other clients write theirs.
    package var number: Int { Int(fencingToken.rawValue) }

    /// Waits until the lease is held, and no renewal fails or is overdue.
    ///
    /// A lease that has outlasted a fault is unconfirmed until its next renewal, if one was due during the fault. That
    /// depends on how fast the machine is. A lease that was lost is never held again.
    package func waitUntilConfirmed() async throws {
        try await waitUntil("a confirmed lease", details: { "(it is \(state))" }) { state == .held }
    }

    /// Waits until the lease has been renewed once more, which it is not if the server has given the lock away.
    package func waitForRenewal() async throws {
        let end = validUntil
        try await waitUntil("a renewal", details: { "; the lease is \(state)" }) {
            guard state.isValid else { throw TestFailure("no renewal of a lease that is \(state)") }
            return state == .held && validUntil != end
        }
    }
}

/// A waiter for a lock.
extension Task<Lease, any Error> {
    /// Waits for the grant, whose token has to be larger than that of an earlier lease.
    package func value(after earlier: Lease, sourceLocation: SourceLocation = #_sourceLocation) async throws -> Lease {
        let lease = try await value
        #expect(lease.fencingToken > earlier.fencingToken, sourceLocation: sourceLocation)
        return lease
    }

    /// Waits for the grant after an earlier lease, and releases the lock.
    @discardableResult
    package func turn(after earlier: Lease, sourceLocation: SourceLocation = #_sourceLocation) async throws -> Lease {
        let lease = try await value(after: earlier, sourceLocation: sourceLocation)
        #expect(await lease.release() == .released, sourceLocation: sourceLocation)
        return lease
    }
}
