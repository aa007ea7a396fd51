import DistributedLocks

extension LockReturn {
    /// Builds the `dlock release` command that another process executes if this one dies. `nil` if the end of this
    /// process releases the locks anyway.
    ///
    /// - Parameters:
    ///   - leases: The leases.
    ///   - store: The store, in place of `DLOCK_STORE`.
    ///   - time: How long to retry.
    init?(_ leases: LeaseGroup, store: ByteString?, retryingFor time: Duration) {
        guard leases.validUntil != nil else { return nil }
        var environment = ChildEnvironment.inherited
        if let store { environment["DLOCK_STORE"] = store }
        // An owner is the random ID of one acquire. Naming the owners keeps `--force` from removing a later holder.
        let owners = leases.leases.flatMap { ["--owner", $0.owner.description] }
        let arguments = ["dlock", "release", "--force", "--retry-for=\(time.writtenText)"] + owners + ["--"]
        self.init(
            arguments: arguments.map { ByteString($0) } + leases.leases.map { ByteString($0.name.bytes) },
            environment: environment
        )
    }
}
