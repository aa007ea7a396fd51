import Synchronization

/// What uses one store object: its services, and their running bodies. It decides when the store may close.
///
/// Closing a store releases the locks of all its services. So they close together, after the last body of any of them.
final class StoreUsage: Sendable {
    private struct Entry {
        weak var usage: StoreUsage?
    }

    private static let all = Mutex<[ObjectIdentifier: Entry]>([:])

    /// Counts the running bodies, once for each of their leases.
    let bodies = BackgroundTasks()
    /// Counts the losses that have happened, and are not logged yet.
    let lossAnnouncements = BackgroundTasks()
    /// Opens when the store has been closed.
    let end = Latch<Void>()
    private let store: any LockStore
    /// Its key in `all`; `nil` if it is not shared.
    private let key: ObjectIdentifier?
    private let references = Mutex<[LeaseKeeper.Reference]>([])
    private let hasBegunClosing = Atomic(false)
    /// Whether `close()` no longer waits for bodies, so that the last one has to close the store.
    private let isLeftToLastBody = Atomic(false)

    /// The usage that all services of a store share. Only the stores of this package are known to close for good; on
    /// any other store each service stands alone.
    static func of(_ store: any LockStore, _ facets: (any StoreFacets)?) -> StoreUsage {
        guard let facets, facets.isInterruptible else { return StoreUsage(store, key: nil) }
        let key = ObjectIdentifier(facets)
        return all.withLock { all in
            if let usage = all[key]?.usage { return usage }
            let usage = StoreUsage(store, key: key)
            all[key] = Entry(usage: usage)
            return usage
        }
    }

    private init(_ store: any LockStore, key: ObjectIdentifier?) {
        self.store = store
        self.key = key
    }

    deinit {
        guard let key else { return }
        // A new service may have replaced the entry. Its usage is released outside the lock.
        let successor = Self.all.withLock { all -> StoreUsage? in
            if let successor = all[key]?.usage { return successor }
            all[key] = nil
            return nil
        }
        withExtendedLifetime(successor) {}
    }

    var isClosed: Bool { hasBegunClosing.load(ordering: .sequentiallyConsistent) }

    private var keepers: [LeaseKeeper] { references.withLock { $0 }.compactMap(\.keeper) }

    func add(_ reference: LeaseKeeper.Reference) {
        references.withLock { $0.append(reference) }
    }

    func remove(_ reference: LeaseKeeper.Reference) {
        references.withLock { $0.removeAll { $0 === reference } }
    }

    /// Ends every lease and every wait. Closes the store, unless a body still runs after
    /// ``LockConfiguration/cleanupTimeout``; the last body does it then.
    ///
    /// - Parameters:
    ///   - caller: The keeper of the service that is closed.
    ///   - waitsForBodies: `false` if a body calls, and would wait for itself.
    func close(by caller: LeaseKeeper, waitsForBodies: Bool) async {
        let deadline = caller.cleanupDeadline
        hasBegunClosing.store(true, ordering: .sequentiallyConsistent)
        for keeper in keepers { keeper.closeLeases() }
        // No body starts from now on. Without bodies the store ends the waits, which takes fewer requests.
        if bodies.count > 0 {
            for keeper in keepers { keeper.interruption.raise() }
            if waitsForBodies { _ = await caller.value(of: bodies.idle, until: deadline) }
        }
        if bodies.count > 0 {
            // Each interrupted request withdraws its own claim.
            for keeper in keepers { _ = await caller.value(of: keeper.requests.idle, until: deadline) }
        }
        isLeftToLastBody.store(true, ordering: .sequentiallyConsistent)
        if bodies.count > 0 {
            await awaitReleases(until: deadline)
        } else {
            await closeStore(afterReleasesUntil: deadline)
        }
        // The application may shut its logging down next.
        _ = await caller.value(of: lossAnnouncements.idle, until: deadline)
        if caller.clock.isContinuous, let drained = LogThread.shared.drained {
            _ = await caller.value(of: drained, until: deadline)
        }
    }

    /// A body has returned, and the release of its lease has begun.
    ///
    /// - Returns: Whether the caller has to call ``closeStore(afterReleasesUntil:)``.
    func bodyEnded() -> Bool {
        bodies.end()
        return isLeftToLastBody.load(ordering: .sequentiallyConsistent) && bodies.count == 0
    }

    func closeStore(afterReleasesUntil deadline: LeaseClock.Instant) async {
        await awaitReleases(until: deadline)
        await store.close()
        for keeper in keepers { keeper.storeClosed() }
        end.open(())
    }

    private func awaitReleases(until deadline: LeaseClock.Instant) async {
        for keeper in keepers { await keeper.awaitReleases(until: deadline) }
    }
}
