/// A number that increases with every acquisition of a name.
///
/// Send it along with each write to the protected resource, and let the resource reject any token that is lower than
/// the highest it has seen. Then a holder that was paused past its lease cannot do harm, whatever clocks do.
public struct FencingToken: RawRepresentable, Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The number. Stores keep it below 2^53 where they can, so that it survives JSON and Lua.
    public let rawValue: UInt64

    /// Makes a token from its number.
    public init(rawValue: UInt64) {
        self.rawValue = rawValue
    }

    /// Whether `lhs` was handed out before `rhs`, for the same name in the same store.
    public static func < (lhs: FencingToken, rhs: FencingToken) -> Bool {
        lhs.rawValue < rhs.rawValue
    }

    /// The token as users see it, with the offset added.
    func raised(by offset: UInt64) -> FencingToken {
        let (sum, isTooLarge) = rawValue.addingReportingOverflow(offset)
        return FencingToken(rawValue: isTooLarge ? .max : sum)
    }

    /// The token as the store knows it; zero, which no grant has, if it is not one of this store.
    func lowered(by offset: UInt64) -> FencingToken {
        FencingToken(rawValue: rawValue > offset ? rawValue - offset : 0)
    }

    /// The number in decimal.
    public var description: String { String(rawValue) }
}

/// A token is encoded as its number.
extension FencingToken: Codable {}
