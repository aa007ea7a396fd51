/// The locks that a resource pool consists of. Their names and labels are a stored format; see
/// docs/internals/formats.md.
///
/// | lock | mode | purpose |
/// |---|---|---|
/// | `NAME:pool:RESOURCE` | exclusive | exclusion and the token |
/// | `NAME` | shared | a ``PoolEntry`` for each held resource |
/// | `NAME:pool` | exclusive | the queue: a ``PoolTicket`` for each waiter |
/// | `NAME:pool:,COUNT,DIGEST` | exclusive | a *lane*: equal requests, of which only the holder watches the pool |
/// | `NAME:pool:,yield` | shared | an *offer* for each resource whose holder yields to waiters |
///
/// All other claims of a request are inside its ticket (``OwnerID/isInside(_:)``).
struct PoolLayout: Sendable {
    private static let suffix = Array(":pool".utf8)
    private static let infix = Array(":pool:".utf8)

    let name: LockName

    var queue: LockName {
        get throws(LockError) { try LockName(bytes: name.bytes + Self.suffix) }
    }

    /// The lock on which holders that are willing to yield publish their offers.
    var offers: LockName {
        get throws(LockError) { try helper("yield") }
    }

    func lock(of resource: ResourceName) throws(LockError) -> LockName {
        try LockName(bytes: name.bytes + Self.infix + resource.bytes)
    }

    /// The part of a lock's name after `NAME:pool:`; `nil` for other names. For a lane or the offers it begins with a
    /// comma.
    func resource(of lock: LockName) -> ResourceName? {
        let (bytes, start) = (lock.bytes, name.bytes + Self.infix)
        return bytes.starts(with: start) ? ResourceName(bytes.dropFirst(start.count)) : nil
    }

    /// The lane of the requests for `count` resources of this list, in any order. The digest is FNV-1a of the pool's
    /// name and the sorted list, joined by commas.
    func lane(for count: Int, of list: [ResourceName]) throws(LockError) -> LockName {
        let sorted = list.map(\.bytes).sorted { $0.lexicographicallyPrecedes($1) }
        let digest = ([name.bytes] + sorted).joined(separator: ",".utf8).digest
        return try helper("\(count),\(String(digest, radix: 16))")
    }

    /// The name of a lane or of the offers. The comma keeps it apart from all resources, which contain none. The pool's
    /// name is truncated if the whole would be too long.
    private func helper(_ word: String) throws(LockError) -> LockName {
        let end = Self.infix + ",\(word)".utf8
        return try LockName(bytes: name.bytes.prefix(LockName.maximumLength - end.count) + end)
    }
}

extension PoolLayout {
    /// The pool whose queue would have this name.
    init?(ofQueue queue: LockName) {
        let bytes = queue.bytes
        guard bytes.suffix(Self.suffix.count) == Self.suffix[...],
            let name = try? LockName(bytes: bytes.dropLast(Self.suffix.count))
        else { return nil }
        self.init(name: name)
    }

    /// The pool whose resource, lane or offers would have this name.
    init?(ofPart part: LockName) {
        let bytes = part.bytes
        let end = bytes.indices.last { bytes[$0] == Self.infix[0] && bytes[$0...].starts(with: Self.infix) }
        guard let end, let name = try? LockName(bytes: bytes[..<end]) else { return nil }
        self.init(name: name)
    }
}
