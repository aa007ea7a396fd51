import Synchronization

/// The signal by which a store reports to the reader of a status that the holders of the name may have changed.
///
/// The reader makes it and passes it to ``LockStore/status(of:raising:)``; the store keeps a weak reference until it
/// has raised it. Raising it too often does no harm.
public final class ChangeSignal: Sendable {
    private let latch = Latch<Void>()
    private let declined = Atomic(false)
    private let onRaise: (@Sendable () -> Void)?
    private let cleanups = Mutex<[@Sendable () -> Void]>([])

    /// Whether the reader also wants to know when a lease becomes shorter. A store may raise it more often for that.
    package let coversLeases: Bool

    /// Makes a signal that has not been raised.
    public init() {
        onRaise = nil
        coversLeases = false
    }

    /// For a reader that waits for several things. `onRaise` must return at once.
    init(coversLeases: Bool, onRaise: @escaping @Sendable () -> Void) {
        self.coversLeases = coversLeases
        self.onRaise = onRaise
    }

    deinit {
        for cleanup in cleanups.withLock({ $0 }) { cleanup() }
    }

    /// Calls `cleanup` when the reader has dropped the signal, after those that were added earlier. It may run on any
    /// thread, and must return at once.
    package func onDrop(_ cleanup: @escaping @Sendable () -> Void) {
        cleanups.withLock { $0.append(cleanup) }
    }

    /// Reports that the holders may have changed, or that the store can no longer notice it. May be called from
    /// anywhere; returns at once.
    public func raise() {
        latch.open(())
        onRaise?()
    }

    /// Whether the reader has to poll. A wrapper may forward the capabilities of a store, but not the signal.
    var isDeclined: Bool { declined.load(ordering: .relaxed) }

    package func decline() { declined.store(true, ordering: .relaxed) }

    /// Whether it has been raised.
    package var isRaised: Bool { latch.current != nil }
}

/// The readers that wait for the next change, by a key for the name.
package final class ChangeObservers<Key: Hashable & Sendable>: Sendable {
    private struct Observer {
        let id: ObjectIdentifier
        /// Not to be read under the lock: the end of the last reference takes that lock.
        weak var signal: ChangeSignal?
    }

    private let observers = Mutex<[Key: [Observer]]>([:])
    /// Whether there has ever been a reader: most stores have none, and skip the table.
    private let isUsed = Atomic(false)

    /// Makes a table without readers.
    package init() {}

    /// Adds a reader, until its signal is raised or dropped. Call it before the status is read.
    package func add(_ signal: ChangeSignal, for key: Key) {
        isUsed.store(true, ordering: .sequentiallyConsistent)
        let id = ObjectIdentifier(signal)
        observers.withLock { $0[key, default: []].append(Observer(id: id, signal: signal)) }
        signal.onDrop { [weak self] in self?.remove(id, for: key) }
    }

    /// Whether a name has a reader.
    func contains(_ key: Key) -> Bool { observers.withLock { $0[key] != nil } }

    /// Removes a reader.
    package func remove(_ signal: ChangeSignal, for key: Key) {
        remove(ObjectIdentifier(signal), for: key)
    }

    private func remove(_ id: ObjectIdentifier, for key: Key) {
        observers.withLock { observers in
            observers[key]?.removeAll { $0.id == id }
            if observers[key]?.isEmpty == true { observers[key] = nil }
        }
    }

    /// Reports a change to the readers of one name.
    package func raise(_ key: @autoclosure () -> Key) {
        guard isUsed.load(ordering: .sequentiallyConsistent) else { return }
        for observer in observers.withLock({ $0.removeValue(forKey: key()) }) ?? [] { observer.signal?.raise() }
    }

    /// Reports a change to all readers.
    package func raiseAll() {
        let all = observers.withLock { observers in
            defer { observers = [:] }
            return observers.values.flatMap(\.self)
        }
        for observer in all { observer.signal?.raise() }
    }
}
