import DistributedLocks

/// The keys of one lock. All of them are in the hash slot of the lock itself.
///
/// It shares the name and the prefix. They are joined only where a request is encoded.
struct LockKeys: Hashable, Sendable {
    /// What stands beside a lock.
    enum Companion: String, CaseIterable {
        /// The fencing token that was issued last.
        case fence
        /// The order of the waiters.
        case queue
        /// What is known of the waiters, and of several holders.
        case clients
        /// What a holder has noted.
        case note
    }

    let name: LockName
    private let prefix: String
    fileprivate let isClustered: Bool

    /// After the base of a lock that has no hash tag, and so becomes one: `{orders/42}:dlock:fence`.
    private static let plainMarker = ":dlock:"
    /// After that of a lock that has one: `orders/{42}:dlock-tag:fence`.
    private static let taggedMarker = ":dlock-tag:"
    fileprivate static let open = UInt8(ascii: "{")
    private static let close = UInt8(ascii: "}")

    /// Makes the keys of a name.
    ///
    /// - Parameters:
    ///   - name: The name of the lock.
    ///   - prefix: What is put before it.
    ///   - isClustered: Whether the keys are those of a cluster.
    /// - Throws: `LockError.invalid` for a name that looks like a key of ours beside a lock, or whose keys would be on
    ///   two nodes.
    init(_ name: LockName, prefix: String, isClustered: Bool = false) throws(LockError) {
        self.init(checked: name, prefix: prefix, isClustered: isClustered)
        if isClustered, withLockBytes({ $0.contains(Self.close) && !Self.hasHashTag($0) }) {
            throw .invalid("in a cluster a name with } needs a hash tag, such as {orders}; leave the } out, or add one")
        }
        if withLockBytes(Self.mayBeCompanion), Self.lock(besides: lock) != nil {
            throw .invalid("a name that ends with \"\(Self.plainMarker)fence\" or the like is reserved")
        }
    }

    /// The same for a name that has passed those checks before.
    init(checked name: LockName, prefix: String, isClustered: Bool) {
        self.name = name
        self.prefix = prefix
        self.isClustered = isClustered
    }

    /// The lock: the prefix and the name, nothing else. Foreign clients know only this key.
    var lock: KeyBytes { KeyBytes(bytes: withLockBytes(Array.init)) }

    /// The hash slot of the keys in a cluster; 0 elsewhere.
    var slot: Int { isClustered ? shard : 0 }

    /// The hash slot of the keys on any server.
    var shard: Int { withLockBytes(HashSlot.of) }

    /// Lends the bytes of ``lock``, as a rule without an allocation.
    func withLockBytes<Value>(_ body: (UnsafeRawBufferPointer) -> Value) -> Value {
        guard name.isText else { return (Array(prefix.utf8) + name.bytes).withUnsafeBytes(body) }
        var text = name.text
        guard !prefix.isEmpty else { return text.withUTF8 { body(.init($0)) } }
        var prefix = prefix
        let start = prefix.utf8.count
        let length = start + text.utf8.count
        return withUnsafeTemporaryAllocation(byteCount: length, alignment: 1) { bytes in
            prefix.withUTF8 { bytes.copy(.init($0), to: 0) }
            text.withUTF8 { bytes.copy(.init($0), to: start) }
            return body(UnsafeRawBufferPointer(rebasing: bytes[..<length]))
        }
    }

    /// A key beside the lock.
    func companion(_ companion: Companion) -> KeyBytes { Self.companion(companion, of: lock.bytes) }

    static func companion(_ companion: Companion, of lock: [UInt8]) -> KeyBytes {
        let (start, marker) = hasHashTag(lock) ? ([], taggedMarker) : ([open], "}" + plainMarker)
        return KeyBytes(bytes: start + lock + (marker + companion.rawValue).utf8)
    }

    /// The lock that a key stands beside; `nil` if it is a lock itself, or none of our business.
    static func lock(besides key: KeyBytes) -> KeyBytes? { companion(key)?.lock }

    /// The same, and what the key is for.
    static func companion(_ key: KeyBytes) -> (lock: KeyBytes, kind: Companion)? {
        guard key.bytes.withUnsafeBytes(mayBeCompanion) else { return nil }
        for companion in Companion.allCases {
            if let base = removing(taggedMarker + companion.rawValue, from: key.bytes) {
                return hasHashTag(base) ? (KeyBytes(bytes: Array(base)), companion) : nil
            }
            if let base = removing(plainMarker + companion.rawValue, from: key.bytes) {
                return withoutBraces(base).map { (KeyBytes(bytes: Array($0)), companion) }
            }
        }
        return nil
    }

    /// Whether the last colon may be that of a marker; spares almost all names the closer check.
    private static func mayBeCompanion(_ key: UnsafeRawBufferPointer) -> Bool {
        guard let colon = key.suffix(8).lastIndex(of: UInt8(ascii: ":")), colon > 0 else { return false }
        return key[colon - 1] == UInt8(ascii: "k") || key[colon - 1] == UInt8(ascii: "g")
    }

    /// Whether only a part of the key decides on its slot.
    fileprivate static func hasHashTag(_ bytes: some RandomAccessCollection<UInt8>) -> Bool {
        HashSlot.tag(of: bytes) != nil
    }

    /// What is between the braces that make a hash tag of a lock.
    private static func withoutBraces(_ base: ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
        guard base.count > 2, base.first == open, base.last == close else { return nil }
        let lock = base.dropFirst().dropLast()
        return hasHashTag(lock) ? nil : lock
    }

    private static func removing(_ suffix: String, from key: [UInt8]) -> ArraySlice<UInt8>? {
        let suffix = suffix.utf8
        guard key.count > suffix.count, key.suffix(suffix.count).elementsEqual(suffix) else { return nil }
        return key.dropLast(suffix.count)
    }
}

extension RedisCommand {
    /// Adds the lock and the keys beside it, in the order in which the scripts expect them.
    mutating func append(_ keys: LockKeys, withClients: Bool = true) {
        keys.withLockBytes { lock in
            let isTagged = LockKeys.hasHashTag(lock)
            append(lock)
            append("fence", beside: lock, isTagged: isTagged)
            append("queue", beside: lock, isTagged: isTagged)
            if withClients { append("clients", beside: lock, isTagged: isTagged) }
        }
    }

    /// The same for a script that may hand a lock over, with a key that never exists in a cluster. While a slot moves,
    /// a script stops at the first key that it has emptied itself; with that key, the node refuses it before it starts.
    mutating func append(forHandOver keys: LockKeys) {
        append(keys)
        guard keys.isClustered else { return }
        keys.withLockBytes { append("absent", beside: $0, isTagged: LockKeys.hasHashTag($0)) }
    }

    /// Adds a word: a key beside a lock.
    mutating func append(_ companion: LockKeys.Companion, of keys: LockKeys) {
        append(keys.companion(companion))
    }

    /// A lock without a hash tag is the hash tag of the keys beside it.
    private mutating func append(_ ending: StaticString, beside lock: UnsafeRawBufferPointer, isTagged: Bool) {
        let (start, marker): (Int, StaticString) = isTagged ? (0, ":dlock-tag:") : (1, "}:dlock:")
        let end = start + lock.count
        append(length: end + marker.utf8CodeUnitCount + ending.utf8CodeUnitCount) { word in
            word[0] = LockKeys.open
            word.copy(lock, to: start)
            marker.withUTF8Buffer { word.copy(.init($0), to: end) }
            ending.withUTF8Buffer { word.copy(.init($0), to: end + marker.utf8CodeUnitCount) }
        }
    }
}

extension UnsafeMutableRawBufferPointer {
    /// Writes bytes from an index on.
    func copy(_ bytes: UnsafeRawBufferPointer, to index: Int) { Self(rebasing: self[index...]).copyMemory(from: bytes) }
}
