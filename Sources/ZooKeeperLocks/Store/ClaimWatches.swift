import Synchronization

/// What has ended a wait.
enum WaitEnd {
    case woken(WatchEvent?)
    /// No event has come for a while, or the client has connected anew.
    case unsure
    case outOfTime
    case failed(any Error)
}

/// The watches of a claim, and a stream of everything that ends its waits: their events, timers, and changes of the
/// connection.
struct ClaimWatches: Sendable {
    /// The nodes whose watches have fired, and whether they are deleted.
    private final class Fired: Sendable {
        let nodes = Mutex<[String: Bool]>([:])
    }

    let watch: Watch
    let stream: AsyncStream<WaitEnd>
    let ends: AsyncStream<WaitEnd>.Continuation
    private let paths: [String]
    private let fired = Fired()

    /// Makes one for watches at these paths.
    ///
    /// - Parameters:
    ///   - paths: Where the watches are set.
    ///   - onDeletion: Called with each node that is deleted, also after the claim has waited.
    init(at paths: [String], onDeletion: @escaping @Sendable (String) -> Void) {
        // There is an event for each path at the most, and few other ends.
        let (stream, ends) = AsyncStream.makeStream(of: WaitEnd.self)
        watch = Watch { [fired] event in
            if let event {
                let isDeleted = event.kind == .deleted
                fired.nodes.withLock { $0[event.path] = isDeleted }
                if isDeleted { onDeletion(event.path) }
            }
            ends.yield(.woken(event))
        }
        (self.stream, self.ends) = (stream, ends)
        self.paths = paths
    }

    /// Where watches have not fired.
    var unfired: [String] { fired.nodes.withLock { fired in paths.filter { fired[$0] == nil } } }

    /// Whether one of these nodes is known to be deleted.
    func knowsDeleted(_ paths: [String]) -> Bool {
        fired.nodes.withLock { fired in paths.contains { fired[$0] == true } }
    }
}
