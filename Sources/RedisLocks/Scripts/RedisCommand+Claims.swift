import DistributedLocks
import NetworkSupport

extension RedisCommand {
    /// Adds the arguments that describe a claim, for the server with this salt (``RouteTarget/salt``).
    mutating func append(_ claimant: Claimant, _ texts: ClientTextWriter, salt: UInt64) {
        append(claimant.claim.owner)
        append(claimant.claim.mode.word)
        append(claimant.ttl.milliseconds)
        append(claimant.queuedAt)
        append(String(claimant.nonce ^ salt, radix: 16))
        append(texts.text(for: claimant.requester))
    }

    /// Adds a word: an owner, and what follows it.
    mutating func append(_ owner: OwnerID, followedBy ending: StaticString = "") {
        append(length: OwnerID.digitCount + ending.utf8CodeUnitCount) { word in
            owner.writeDigits(to: word)
            ending.withUTF8Buffer { word.copy(.init($0), to: OwnerID.digitCount) }
        }
    }
}
