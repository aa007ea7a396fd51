import DistributedLocks
import NetworkSupport

/// The lease of a claim, as the server knows it.
struct ServerLease: Sendable {
    let owner: OwnerID
    let keys: LockKeys
    let ttl: Duration
    /// See `ClaimRecord.writerToken`.
    var writerToken: FencingToken?
}

extension ServerLease {
    init(_ record: ClaimRecord, _ calls: ScriptCalls) {
        self.init(owner: record.owner, keys: calls.keys(of: record), ttl: record.claimant.ttl)
        writerToken = record.writerToken
    }
}

/// Extends one or more leases of one slot, each to its length; or only checks whether they are held.
struct RenewRequest: RoutedRequest {
    let leases: [ServerLease]
    var isExtending = true
    /// Whether the server is to report the next change of each lock.
    var isWatching = false
    let silenceLimit: Duration?
    /// Called before any message that came after the answer.
    var onReply: (@Sendable () -> Void)?
    var script: Script { .renew }
    var keys: LockKeys { leases[0].keys }

    /// Redis 6.2 and 7.0 track all keys of a script for each read in it, which is quadratic.
    var options: RequestOptions { isWatching && leases.count <= 8 ? .watching : [] }

    /// A change between the script and this read is noticed only by the next renewal.
    var trackedRead: RedisCommand? {
        guard isWatching, options.isEmpty else { return nil }
        return leases.reduce(into: RedisCommand("EXISTS")) { $0.append($1.keys.lock) }
    }

    func write(to call: inout ScriptCall) {
        for lease in leases {
            call.keys.append(lease.keys)
            if let token = lease.writerToken {
                call.arguments.append("\(lease.owner)\(token.rawValue)")
            } else {
                call.arguments.append(lease.owner)
            }
            call.arguments.append(isExtending ? lease.ttl.milliseconds : 0)
        }
    }

    func inspect(_ reply: RESPValue, sent: LeaseClock.Instant) {
        onReply?()
    }

    func read(_ reply: RESPValue) -> [RenewAnswer]? {
        reply.elements.flatMap { $0.count == leases.count ? $0.map { RenewAnswer($0) } : nil }
    }
}

/// The state of a lease that a script was to extend, or to check.
enum RenewAnswer: Hashable, Sendable {
    /// The claim does not hold the lock.
    case notHeld
    /// The claim holds the lock.
    case held
    /// The same, and other claims wait for the lock. Only a check makes sure that they are alive.
    case heldAndAwaited

    /// Whether the claim holds the lock.
    var isHeld: Bool { self != .notHeld }

    /// Reads one element of a reply.
    init(_ value: RESPValue) {
        switch value.number {
        case 1: self = .held
        case 2: self = .heldAndAwaited
        default: self = .notHeld
        }
    }
}
