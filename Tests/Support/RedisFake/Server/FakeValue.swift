/// The value of a key.
enum FakeValue {
    case string([UInt8])
    case hash(FakeHash)
    case sortedSet(FakeSortedSet)

    /// What `TYPE` says.
    var typeName: String {
        switch self {
        case .string: "string"
        case .hash: "hash"
        case .sortedSet: "zset"
        }
    }

    /// Whether the key goes: only strings can be empty.
    var isVoid: Bool {
        switch self {
        case .string: false
        case .hash(let hash): hash.count == 0
        case .sortedSet(let set): set.count == 0
        }
    }
}

/// A value, and when it expires.
struct FakeEntry {
    var value: FakeValue
    /// In milliseconds of the server's wall clock since 1970; `nil` for never.
    var expiry: Int64?
}
