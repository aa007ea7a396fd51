/// A message from one session to another, or to itself, through its named pipe: always 32 bytes, which the system
/// writes whole or not at all.
///
/// A message that a full pipe drops does no harm: a session whose pipe has been so full rechecks all its names.
package struct WakeMessage: Hashable, Sendable {
    package enum Kind: UInt8, Sendable {
        /// Do the work that is due.
        case look = 1
        /// The waiter has been granted, with the token.
        case granted = 2
        /// The holder with this token has lost the name by force.
        case revoked = 3
        /// The waiter has another predecessor than before.
        case recheck = 4
        /// The file of this claim's name is about to be changed by force: read it again.
        case review = 5
    }

    package let kind: Kind
    package let owner: OwnerID
    package let token: FencingToken

    package static let size = 32
    private static let magic = [UInt8]("dlockw1".utf8)

    package init(_ kind: Kind, owner: OwnerID, token: FencingToken = FencingToken(rawValue: 0)) {
        self.kind = kind
        self.owner = owner
        self.token = token
    }

    /// Only wakes a session's thread.
    static let look = WakeMessage(.look, owner: OwnerID(high: 0, low: 0))

    /// The thirty-two bytes.
    package var bytes: [UInt8] {
        var bytes = Self.magic + [kind.rawValue]
        for number in [owner.high, owner.low, token.rawValue] { bytes.append(number: number) }
        return bytes
    }

    /// Reads a message; `nil` if the bytes are not one.
    package init?(_ bytes: ArraySlice<UInt8>) {
        guard bytes.count == Self.size, bytes.starts(with: Self.magic) else { return nil }
        var reader = ByteReader(bytes.dropFirst(Self.magic.count))
        guard let kind = Kind(rawValue: (try? reader.number()) ?? 0), let high = try? reader.number(UInt64.self),
            let low = try? reader.number(UInt64.self), let token = try? reader.number(UInt64.self)
        else { return nil }
        self.init(kind, owner: OwnerID(high: high, low: low), token: FencingToken(rawValue: token))
    }
}
