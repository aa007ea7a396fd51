extension LockService {
    /// Waits for the end of a restart grace, while the leases are renewed.
    ///
    /// A snapshot can bring back a lease that has ended. The holder that followed it may work until the grace ends.
    func awaitEndOfGrace(under attached: LeaseGroup) async throws {
        guard let store = store.withRestartGrace, let grace = store.restartGrace else { return }
        // Enough for a second restart.
        let deadline = clock.now.advanced(by: grace * 2 + .seconds(5))
        let names = attached.leases.map(\.name)
        try await attached.whileHeld {
            for name in names {
                try await self.awaitEndOfGrace(of: name, in: store, until: deadline)
            }
        }
    }

    private func awaitEndOfGrace(of name: LockName, in store: any RestartAware, until deadline: LeaseClock.Instant)
        async throws
    {
        while true {
            let remaining = try await outages.retrying(name, outages.requestLimit) { _ in
                try await store.remainingGrace(of: name)
            }
            guard remaining > .zero else { return }
            guard clock.now.advanced(by: remaining) <= deadline else {
                let reason =
                    "its restart grace does not end; check whether it restarts, evicts keys or is out of memory"
                throw LockError.storeFailed(store: store.label, reason: reason)
            }
            try await clock.sleep(for: remaining)
        }
    }
}
