extension LockService {
    /// The waiters of `lock` whose numbers belong to the sequence of `name`. A status for users does not tell that.
    package func waiters(of lock: LockName, inSequenceOf name: LockName) async throws -> [(
        number: UInt64, owner: OwnerID?, mayWait: Bool
    )] {
        let digest = SequenceLabel.digest(of: name, on: lock)
        return try await store.status(of: lock).waiters.compactMap { waiter in
            guard let label = SequenceLabel(of: waiter.holder), label.digest == digest else { return nil }
            return (label.number, waiter.owner, waiter.mayWait)
        }
    }
}
