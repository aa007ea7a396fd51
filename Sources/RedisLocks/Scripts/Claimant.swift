import DistributedLocks

/// A claim that asks for a lock or waits for it, as the scripts get it.
struct Claimant: Sendable {
    let claim: LockClaim
    /// The lease that is asked for.
    let ttl: Duration
    /// When the claim was queued, in microseconds of the server's clock; 0 if it has not been.
    var queuedAt: Int64
    /// A number that only the server and this client know, by which a message about a grant is believed.
    let nonce: UInt64
    /// The process that asks, see ``ClientText``.
    let text: ClientTextWriter.Text
}

extension RedisCommand {
    /// Adds the arguments that describe a claim, for the server with this salt (``RouteTarget/salt``).
    mutating func append(_ claimant: Claimant, salt: UInt64) {
        append(claimant.claim.owner)
        append(claimant.claim.mode.word)
        append(claimant.ttl.milliseconds)
        append(claimant.queuedAt)
        append(String(claimant.nonce ^ salt, radix: 16))
        append(claimant.text)
    }

    /// Adds a word: an owner, and what follows it.
    mutating func append(_ owner: OwnerID, followedBy ending: StaticString = "") {
        append(length: OwnerID.digitCount + ending.utf8CodeUnitCount) { word in
            owner.writeDigits(to: word)
            ending.withUTF8Buffer { word.copy(.init($0), to: OwnerID.digitCount) }
        }
    }
}
