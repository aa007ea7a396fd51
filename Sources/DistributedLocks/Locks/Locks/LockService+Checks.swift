extension LockService {
    /// Refuses options that cannot work, before a request is sent.
    func check(_ lock: DistributedLock) throws(LockError) {
        try checkOpen()
        guard hasAllModes || keeper.capabilities.modes.contains(lock.mode.kind) else {
            throw .unsupported(store: store.label, feature: lock.mode.kind.featureName)
        }
        if lock.options.goesNext, !keeper.capabilities.supportsNext {
            throw .unsupported(
                store: store.label,
                feature:
                    "going next (--next) outside a pool; use a pool of one resource for all jobs of this lock, or Redis, PostgreSQL or Kubernetes"
            )
        }
        try check(ttl: lock.terms.ttl)
        let longest = keeper.capabilities.maximumLabelLength
        if let label = lock.terms.identity.holder.label, label.utf8.count > longest {
            throw .invalid("a label in \(store.label) has at most \(longest) bytes; this one has \(label.utf8.count)")
        }
        guard let atMost = lock.options.holdAtMost else { return }
        guard atMost > .zero else { throw .invalid("holdAtMost must be longer than zero") }
        if let atLeast = lock.options.holdAtLeast, atLeast > atMost {
            throw .invalid("holdAtLeast (\(atLeast.shortText)) is longer than holdAtMost (\(atMost.shortText))")
        }
    }

    /// Refuses work for a service that has been closed.
    func checkOpen() throws(LockError) {
        guard !keeper.isClosed else { throw .closed(store: store.label) }
    }

    /// Refuses a time to live that the store does not take.
    package func check(ttl: Duration) throws(LockError) { try keeper.check(ttl: ttl) }
}

extension LeaseKeeper {
    func check(ttl: Duration) throws(LockError) {
        if case .expiring(let range) = capabilities.lifetime, !range.contains(ttl) {
            throw .invalid(
                "\(store.label) takes leases from \(range.lowerBound.shortText) to \(range.upperBound.shortText); "
                    + "\(ttl.shortText) was requested"
            )
        }
        guard ttl > .zero else { throw .invalid("a lease must last longer than zero") }
    }
}

extension LockMode.Kind {
    fileprivate var featureName: String {
        switch self {
        case .exclusive: "exclusive locks"
        case .shared: "shared locks"
        case .permit: "semaphores"
        }
    }
}
