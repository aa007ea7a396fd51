extension LeaseGroup {
    /// Makes a release take effect at `end` at the earliest, as ``LockOptions/holdAtLeast`` does.
    package func keep(until end: LeaseClock.Instant) {
        for lease in leases + leases.compactMap(\.entry) {
            lease.keeper.handle(lease.record) { machine, _ in
                machine.keep(until: end)
                return []
            }
        }
    }
}
