extension LockService {
    /// The store, if it has a restart grace.
    var storeWithGrace: (any RestartAware)? {
        guard let store = store as? any RestartAware, store.hasRestartGrace else { return nil }
        return store
    }

    /// Waits for the end of a restart grace, while the leases are renewed.
    ///
    /// A snapshot can bring back a lease that has ended. The holder that followed it may work until the grace ends.
    func awaitEndOfGrace(under attached: LeaseGroup) async throws {
        guard let store = storeWithGrace else { return }
        let names = attached.leases.map(\.name)
        try await attached.whileHeld {
            for name in names {
                try await self.awaitEndOfGrace(of: name, in: store)
            }
        }
    }

    private func awaitEndOfGrace(of name: LockName, in store: any RestartAware) async throws {
        while true {
            let remaining = try await outages.retrying(name, outages.requestLimit) { _ in
                try await store.remainingGrace(of: name)
            }
            guard remaining > .zero else { return }
            try await clock.sleep(for: remaining)
        }
    }
}
