import DistributedLocks

extension ZooKeeperClient {
    /// Makes the chroot and the nodes above it, as far as they do not exist. It does not retry.
    ///
    /// - Parameters:
    ///   - access: The rights to the nodes.
    ///   - deadline: When to give up.
    /// - Throws: What ``send(_:until:isAbsolute:onSend:)`` throws; ``ServerError`` if one cannot be made.
    func makeChroot(access: [AccessRule], until deadline: LeaseClock.Instant) async throws {
        let creation = ChrootCreation(configuration.chroot, access: access)
        let outcomes = try await send(creation.operations, until: deadline, isAbsolute: true)
        if let error = ChrootCreation.failure(in: try outcomes.map { try $0.get() }) { throw error }
    }
}
