extension DistributedLock {
    /// Runs `body` while holding the lock, unless a higher number has started; see docs/guides/sequences.md.
    ///
    /// The number is stored before the body starts, and stays if the body fails or is cancelled. A waiter polls the
    /// number, so one that is superseded can stay in the queue for up to 30 s. The lock is never re-entrant here.
    ///
    /// - Parameters:
    ///   - sequence: The number of the work, such as that of a pipeline.
    ///   - policy: When to skip the work.
    ///   - timeout: The timeout for acquiring the lock; none if `nil`. Does not limit the body.
    ///   - body: Receives the lease, with its fencing token.
    /// - Returns: The result of the body.
    /// - Throws: ``SupersededError`` if the body is skipped. The errors of ``withLock(timeout:_:)`` and
    ///   ``highestSequence()``. ``LockError/invalid(_:)`` for a lock that is not exclusive.
    public func withLock<Result: Sendable>(
        sequence: UInt64,
        policy: SequencePolicy = .inOrder,
        timeout: Duration? = nil,
        @_inheritActorContext _ body: sending @escaping @concurrent (Lease) async throws -> Result
    ) async throws -> Result {
        try await ScopedHold(acquire(sequence: sequence, policy: policy, timeout: timeout)).run(body)
    }

    /// Acquires the lock, unless a higher number has started; see ``withLock(sequence:policy:timeout:_:)``.
    public func acquire(
        sequence: UInt64,
        policy: SequencePolicy = .inOrder,
        timeout: Duration? = nil
    ) async throws -> Lease {
        try await SequencedRequest(LockGroup(inOrder: [self]), name, number: sequence, policy: policy)
            .acquireForLater(timeout: timeout).handedOut().leases[0]
    }

    /// The highest sequence number that has started; `nil` if the store has none.
    ///
    /// - Throws: The errors of the store; ``LockError/storeFailed(store:reason:)`` if the number cannot be read;
    ///   ``LockError/unsupported(store:feature:)`` for a store without ``StoreCapabilities/keepsNotes``.
    public func highestSequence() async throws -> UInt64? {
        try await SequenceNote(sequenceNote.read()).number(of: self)
    }

    var sequenceNote: SideNote {
        get throws(LockError) { try SideNote("sequence", of: name, service, isDurable: true) }
    }
}

extension LockGroup {
    /// Runs `body` while holding all locks, unless a higher number of the lock `name` has started; see
    /// ``DistributedLock/withLock(sequence:policy:timeout:_:)``.
    public func withLock<Result: Sendable>(
        sequence: UInt64,
        of name: String,
        policy: SequencePolicy = .inOrder,
        timeout: Duration? = nil,
        @_inheritActorContext _ body: sending @escaping @concurrent (LeaseGroup) async throws -> Result
    ) async throws -> Result {
        let held = try await acquire(sequence: sequence, of: name, policy: policy, timeout: timeout)
        return try await ScopedHold(leases: held.leases, argument: held).run(body)
    }

    /// Acquires all locks, unless a higher number of the lock `name` has started; see
    /// ``DistributedLock/withLock(sequence:policy:timeout:_:)``.
    public func acquire(
        sequence: UInt64,
        of name: String,
        policy: SequencePolicy = .inOrder,
        timeout: Duration? = nil
    ) async throws -> LeaseGroup {
        try await SequencedRequest(self, LockName(name), number: sequence, policy: policy)
            .acquireForLater(timeout: timeout).handedOut()
    }
}
