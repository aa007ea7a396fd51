/// A lock that is held without a process, until its time to live has passed or it is released.
///
/// For work in several steps, each in a process or on a machine of its own: the first step acquires the lock and passes
/// the lease on as text (``description``), the others renew it, and the last one releases it. Only one process at a
/// time should work under it.
///
/// ```swift
/// let lease = try await locks.lock("deploy").acquire().detach(ttl: .seconds(600))
/// print(lease)                                                  // in another process: DetachedLease(text)
/// try await locks.renew(lease)
/// try await locks.release(lease)
/// ```
///
/// The text gives no access to the store: a process also needs the store's URL and password.
public struct DetachedLease: Hashable, Sendable {
    let claim: LockClaim
    /// The fencing token.
    public let fencingToken: FencingToken
    /// How long the lock stays held after it was acquired or renewed last.
    public let ttl: Duration

    init(claim: LockClaim, fencingToken: FencingToken, ttl: Duration) {
        self.claim = claim
        self.fencingToken = fencingToken
        self.ttl = ttl
    }

    /// The name that is held.
    public var name: LockName { claim.name }

    /// The mode in which the name is held.
    public var mode: LockMode { claim.mode }

    /// The owner, as a status shows it.
    package var owner: OwnerID { claim.owner }

    /// The same lease with another time to live for its renewals.
    package func lasting(_ ttl: Duration) -> DetachedLease {
        DetachedLease(claim: claim, fencingToken: fencingToken, ttl: ttl)
    }
}

extension DetachedLease: LosslessStringConvertible {
    /// Reads the text of ``description``; `nil` for any other text. Whitespace and newlines around it are ignored.
    public init?(_ description: String) {
        let fields = description.withoutUnseenEnds.split(separator: ":", maxSplits: 5, omittingEmptySubsequences: false)
        guard fields.count == 6, fields[0] == Self.format.description,
            let owner = OwnerID(fields[1]),
            let token = UInt64(fields[2]),
            let milliseconds = Int64(fields[3]), milliseconds > 0,
            let mode = LockMode(word: fields[4]),
            let name = PercentCoding.decodeBytes(fields[5]).flatMap({ try? LockName(bytes: $0) })
        else { return nil }
        self.init(
            claim: LockClaim(name: name, mode: mode, owner: owner),
            fencingToken: FencingToken(rawValue: token),
            ttl: .milliseconds(milliseconds)
        )
    }

    /// The lease as text of letters, digits and `:-._~/%`, which no shell changes: a mark of the format, the owner, the
    /// fencing token, the time to live in milliseconds, the mode (`x`, `s`, or `p` with the number of permits) and the
    /// name, as in a URL.
    public var description: String {
        let (seconds, attoseconds) = ttl.components
        let milliseconds = seconds * 1_000 + attoseconds / 1_000_000_000_000_000
        let name = PercentCoding.encode(name.bytes, also: "/")
        return "\(Self.format):\(owner):\(fencingToken):\(milliseconds):\(mode.word):\(name)"
    }

    private static let format = FormatMark(word: "lease", version: 1)

    /// Whether a text that is no lease for this version is one for a newer version.
    package static func isNewer(_ description: String) -> Bool {
        format.isOlder(than: description.prefix { $0 != ":" }) && description.contains(":")
    }
}

/// A lease is encoded as its ``description``.
extension DetachedLease: Codable {
    /// Decodes a lease.
    ///
    /// - Throws: `DecodingError` for a text that is not a lease.
    public init(from decoder: any Decoder) throws {
        let text = try String(from: decoder)
        guard let lease = DetachedLease(text) else {
            throw decoder.corrupted(
                Self.isNewer(text) ? "a newer version wrote the lease; upgrade this program" : "the text is not a lease"
            )
        }
        self = lease
    }

    /// Encodes the lease.
    public func encode(to encoder: any Encoder) throws { try description.encode(to: encoder) }
}
