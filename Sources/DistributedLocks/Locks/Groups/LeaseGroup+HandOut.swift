extension LeaseGroup {
    /// Called right before the work under the leases begins, and not before all are held: from now on a loss is
    /// announced, and ``LockOptions/holdAtLeast`` counts.
    ///
    /// - Returns: The error if a lease has been lost; the work must not begin then.
    package func handOut() -> LockError? {
        for lease in leases { if let loss = lease.handOut() { return loss } }
        return nil
    }

    /// The leases, handed out; released if one of them has been lost.
    func handedOut() async throws -> LeaseGroup {
        guard let loss = handOut() else { return self }
        await release()
        throw loss
    }
}
