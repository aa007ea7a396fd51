import DistributedLocks
import Synchronization

/// The floor of fencing tokens: only if the last token of a name exceeds it is the next one the last plus one;
/// otherwise the next one is the server's time.
///
/// After a failover a server may know an old last token. A connection can live through two failovers, to another server
/// and back. So the floor is a time of the server that is at most a second old.
final class ServerTokenFloor: Sendable {
    private struct State {
        var token = ServerTokenFloor.none
        var end: LeaseClock.Instant?
    }

    /// No token exceeds it: the floor until one is noted.
    static let none: Int64 = 9_000_000_000_000_000
    private static let life = Duration.seconds(1)
    private let state = Mutex(State())

    /// The floor for a request that is sent now.
    func value(at now: LeaseClock.Instant) -> Int64 {
        state.withLock { state in
            guard let end = state.end, now < end else { return Self.none }
            return state.token
        }
    }

    /// The server has granted a token in the answer to a request with a floor.
    ///
    /// - Parameters:
    ///   - token: The token.
    ///   - floor: The floor of the request. If no token exceeds it, the token is the time of the server.
    ///   - sent: The time just before the request was sent.
    func note(_ token: FencingToken, floor: Int64, sent: LeaseClock.Instant) {
        guard floor == Self.none else { return }
        state.withLock { $0 = State(token: Int64(clamping: token.rawValue), end: sent.advanced(by: Self.life)) }
    }
}
