import DistributedLocks

/// The keys of one lock. All of them are in the hash slot of the lock itself.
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

    /// The lock: the prefix and the name, nothing else. Foreign clients know only this key.
    let lock: KeyBytes
    /// The hash slot of the keys in a cluster; 0 elsewhere.
    let slot: Int
    /// Whether the lock has a hash tag. If not, it is the hash tag of the keys beside it.
    fileprivate let isTagged: Bool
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
        var (prefix, text) = (prefix, name.text)
        var bytes: [UInt8] = []
        bytes.reserveCapacity(prefix.utf8.count + text.utf8.count)
        if !prefix.isEmpty { prefix.withUTF8 { bytes += $0 } }
        if name.isText { text.withUTF8 { bytes += $0 } } else { bytes += name.bytes }
        lock = KeyBytes(bytes: bytes)
        isTagged = Self.hasHashTag(bytes)
        self.isClustered = isClustered
        slot = isClustered ? HashSlot.of(bytes) : 0
        if isClustered, bytes.contains(Self.close), !isTagged {
            throw .invalid("in a cluster a name with } needs a hash tag, such as {orders}; leave the } out, or add one")
        }
        if Self.lock(besides: lock) != nil {
            throw .invalid("a name that ends with \"\(Self.plainMarker)fence\" or the like is reserved")
        }
    }

    /// A key beside the lock.
    func companion(_ companion: Companion) -> KeyBytes {
        let (start, marker) = isTagged ? ([], Self.taggedMarker) : ([Self.open], "}" + Self.plainMarker)
        return KeyBytes(bytes: start + lock.bytes + (marker + companion.rawValue).utf8)
    }

    /// The lock that a key stands beside; `nil` if it is a lock itself, or none of our business.
    static func lock(besides key: KeyBytes) -> KeyBytes? { companion(key)?.lock }

    /// The same, and what the key is for.
    static func companion(_ key: KeyBytes) -> (lock: KeyBytes, kind: Companion)? {
        guard mayBeCompanion(key.bytes) else { return nil }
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
    private static func mayBeCompanion(_ key: [UInt8]) -> Bool {
        guard let colon = key.suffix(8).lastIndex(of: UInt8(ascii: ":")), colon > 0 else { return false }
        return key[colon - 1] == UInt8(ascii: "k") || key[colon - 1] == UInt8(ascii: "g")
    }

    /// Whether only a part of the key decides on its slot.
    private static func hasHashTag(_ bytes: some RandomAccessCollection<UInt8>) -> Bool {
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
    mutating func append(_ keys: LockKeys) {
        append(keys.lock)
        append(.fence, of: keys)
        append(.queue, of: keys)
        append(.clients, of: keys)
    }

    /// The same for a script that may hand a lock over, with a key that never exists in a cluster. While a slot moves,
    /// a script stops at the first key that it has emptied itself; with that key, the node refuses it before it starts.
    mutating func append(forHandOver keys: LockKeys) {
        append(keys)
        if keys.isClustered { append("absent", beside: keys) }
    }

    /// Adds a word: a key beside a lock.
    mutating func append(_ companion: LockKeys.Companion, of keys: LockKeys) {
        switch companion {
        case .fence: append("fence", beside: keys)
        case .queue: append("queue", beside: keys)
        case .clients: append("clients", beside: keys)
        case .note: append("note", beside: keys)
        }
    }

    private mutating func append(_ ending: StaticString, beside keys: LockKeys) {
        let (start, marker): (Int, StaticString) = keys.isTagged ? (0, ":dlock-tag:") : (1, "}:dlock:")
        let end = start + keys.lock.bytes.count
        append(length: end + marker.utf8CodeUnitCount + ending.utf8CodeUnitCount) { word in
            word[0] = LockKeys.open
            keys.lock.bytes.withUnsafeBytes { word.copy($0, to: start) }
            marker.withUTF8Buffer { word.copy(.init($0), to: end) }
            ending.withUTF8Buffer { word.copy(.init($0), to: end + marker.utf8CodeUnitCount) }
        }
    }
}

extension UnsafeMutableRawBufferPointer {
    /// Writes bytes from an index on.
    func copy(_ bytes: UnsafeRawBufferPointer, to index: Int) { Self(rebasing: self[index...]).copyMemory(from: bytes) }
}
