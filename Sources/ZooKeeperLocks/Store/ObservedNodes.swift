import DistributedLocks
import Synchronization

/// The nodes whose next change is to be reported, by the bytes of their paths, with one watch for each.
final class ObservedNodes: Sendable {
    private let observers = ChangeObservers<[UInt8]>()
    private let watches = Mutex<[[UInt8]: Watch]>([:])

    /// Makes a table without nodes.
    init() {}

    /// Adds a reader.
    ///
    /// - Returns: The watch to set. It stays the same until it fires: a reader that looks again sets no second one.
    func add(_ signal: ChangeSignal, for path: String) -> Watch {
        let node = Array(path.utf8)
        observers.add(signal, for: node)
        return watches.withLock { watches in
            if let watch = watches[node] { return watch }
            let watch = Watch { [weak self] _ in self?.changed(node) }
            watches[node] = watch
            return watch
        }
    }

    private func changed(_ node: [UInt8]) {
        watches.withLock { $0[node] = nil }
        observers.raise(node)
    }
}
