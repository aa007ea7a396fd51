import DistributedLocks
import Synchronization

/// The floor of fencing tokens: only if the last token of a name exceeds it is the next one the last plus one;
/// otherwise the next one is the server's time.
///
/// After a failover a server may know an old last token. A connection can live through two failovers, to another server
/// and back. So the floor is a time of the server that is at most a second old. An old last token can also come from
/// another node, with its hash slot. So each slot has its own floor: a time at which the server had that slot. It
/// ends when the client learns that the node has gained slots, since that one may have been away.
final class ServerTokenFloor: Sendable {
    private struct Floor {
        let token: Int64
        /// See ``RouteTarget/salt``, which changes when the node gains slots.
        let salt: UInt64
        let end: LeaseClock.Instant
    }

    /// No token exceeds it: the floor until one is noted.
    static let none: Int64 = 9_000_000_000_000_000
    private static let life = Duration.seconds(1)
    private let floors = Mutex<[Int: Floor]>([:])

    /// The floor for a request that is sent now.
    func value(in slot: Int, salt: UInt64, at now: LeaseClock.Instant) -> Int64 {
        guard let floor = floors.withLock({ $0[slot] }), floor.salt == salt, now < floor.end else { return Self.none }
        return floor.token
    }

    /// The server has made a new token for a request with the floor ``none``, so the token is not below its time.
    ///
    /// - Parameters:
    ///   - token: The token.
    ///   - slot: The slot of the lock. The server has to have all of it, not only the keys that have moved so far.
    ///   - salt: That of the request.
    ///   - sent: The time just before the request was sent.
    func note(_ token: FencingToken, in slot: Int, salt: UInt64, sent: LeaseClock.Instant) {
        let floor = Floor(token: Int64(clamping: token.rawValue), salt: salt, end: sent.advanced(by: Self.life))
        floors.withLock { $0[slot] = floor }
    }
}
