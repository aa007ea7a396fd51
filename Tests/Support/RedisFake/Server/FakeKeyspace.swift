/// The keys of a server.
final class FakeKeyspace {
    /// Something that happened to a key.
    struct Change {
        let key: [UInt8]
        /// What the key holds now; `nil` if it is gone.
        let entry: FakeEntry?
    }

    /// Hashed in one step. An array is hashed byte by byte.
    private struct Key: Hashable {
        let bytes: [UInt8]

        init(_ bytes: [UInt8]) { self.bytes = bytes }

        func hash(into hasher: inout Hasher) { bytes.withUnsafeBytes { hasher.combine(bytes: $0) } }
    }

    private var entries: [Key: FakeEntry] = [:] {
        didSet { earliest = nil }
    }
    /// When the first key expires, as far as that is known.
    private var earliest: Int64??
    /// The server's wall clock, in milliseconds since 1970.
    var now: Int64 = 0
    /// Whether expired keys are only hidden: the primary says when they go.
    var isFollowing = false
    /// Called for each change.
    var onChange: (Change) -> Void = { _ in }

    /// The keys that have not expired, in the order of their bytes.
    var keys: [[UInt8]] {
        entries.filter { !isExpired($0.value) }.keys.map(\.bytes).sorted { $0.lexicographicallyPrecedes($1) }
    }

    /// When the next key expires: the first millisecond of the server's wall clock in which it is gone.
    var nextExpiry: Int64? {
        guard !isFollowing else { return nil }
        if let earliest { return earliest }
        var found: Int64?
        for entry in entries.values {
            if let expiry = entry.expiry, expiry < found ?? .max { found = expiry + 1 }
        }
        earliest = .some(found)
        return found
    }

    /// What a key holds; a key that has expired goes.
    subscript(key: [UInt8]) -> FakeEntry? {
        guard let entry = entries[Key(key)] else { return nil }
        guard isExpired(entry) else { return entry }
        if !isFollowing { drop(key) }
        return nil
    }

    /// What a key holds, without any change of the keyspace.
    func peek(_ key: [UInt8]) -> FakeEntry? { entries[Key(key)].flatMap { isExpired($0) ? nil : $0 } }

    /// Sets a key, or removes it if the value is void.
    func put(_ key: [UInt8], _ entry: FakeEntry) {
        guard !entry.value.isVoid else {
            remove(key)
            return
        }
        entries[Key(key)] = entry
        onChange(Change(key: key, entry: entry))
    }

    /// Removes a key.
    ///
    /// - Returns: Whether there was one.
    @discardableResult
    func remove(_ key: [UInt8]) -> Bool {
        guard self[key] != nil else { return false }
        entries[Key(key)] = nil
        onChange(Change(key: key, entry: nil))
        return true
    }

    /// Removes a key that nobody asked to remove.
    func drop(_ key: [UInt8]) {
        guard entries.removeValue(forKey: Key(key)) != nil else { return }
        onChange(Change(key: key, entry: nil))
    }

    /// Removes the keys that have expired.
    func dropExpired() {
        guard !isFollowing, let next = nextExpiry, next <= now else { return }
        let expired = entries.filter { isExpired($0.value) }.keys.map(\.bytes).sorted {
            $0.lexicographicallyPrecedes($1)
        }
        for key in expired { drop(key) }
    }

    /// Carries out a change of the primary.
    func apply(_ change: Change) { entries[Key(change.key)] = change.entry }

    /// Forgets everything, or takes the data of another server.
    func replaceAll(with other: FakeKeyspace? = nil) { entries = other?.entries ?? [:] }

    /// A copy of the present data.
    func snapshot() -> FakeKeyspace {
        let copy = FakeKeyspace()
        copy.replaceAll(with: self)
        return copy
    }

    private func isExpired(_ entry: FakeEntry) -> Bool { entry.expiry.map { $0 < now } ?? false }
}
