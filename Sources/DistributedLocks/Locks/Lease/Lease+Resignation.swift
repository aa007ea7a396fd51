extension Lease {
    /// Ends the lease, and cancels its bodies. The claim is renewed until the last of them has returned.
    func resign() {
        keeper.handle(record) { machine, now in machine.resign(at: now) }
    }

    /// Calls `action` on ``resign()``; at once if that has ended the lease already.
    func onResignation(_ action: @escaping @Sendable () -> Void) -> LossObservation {
        let number = record.observe(at: keeper.clock.now) { [weak record] _ in
            if record?.hasResigned == true { action() }
        }
        return LossObservation(observers: [LossObservation.Observer(record: record, number: number)])
    }
}
