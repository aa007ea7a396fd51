import DistributedLocks
import NetworkSupport

/// Scans the key names of a primary for locks that never expire, for locks of other libraries, and for other data. The
/// scan reads no value, and changes no key's time of last use.
///
/// This is a part of `dlock doctor`. Each of our locks has companion keys beside its own, such as the fence, which has
/// its last fencing token.
struct KeySurvey {
    /// How libraries that do not use the bare name of a lock begin its key.
    private static let libraries = [
        (prefix: "lock:", name: "python-redis-lock"), (prefix: "redlock:", name: "RedLock.net or pottery"),
        (prefix: "job-lock:", name: "ShedLock"), (prefix: "redisson_lock", name: "Redisson"),
    ]
    /// The most calls of SCAN, so that a large server is not kept busy: about 50,000 keys.
    private static let steps = 50
    /// From this many keys of other data on, a key prefix for the locks is advised.
    private static let manyKeys = 10_000
    private static let prefixCheck = Finding.Check(
        "prefix",
        why: "Without a prefix, a name can collide with other data, and list may have to examine every key."
    )

    private let prefix: String
    private var others: Set<String> = []
    private var endless: [KeyBytes] = []
    /// The number of keys with other data. It is an estimate: a lock's own key looks like any other, so one key is
    /// subtracted for each fence.
    private var foreignKeys = 0

    static func run(_ server: ServerProbe, prefix: String) async throws -> [Finding] {
        var (survey, cursor) = (KeySurvey(prefix: prefix), "0")
        for _ in 0..<steps {
            let reply = try await server.ask([RedisCommand("SCAN", cursor, "COUNT", "1000")])[0].elements ?? []
            guard reply.count == 2, let next = reply[0].text, let keys = reply[1].elements else {
                return [Finding.Check.leftovers, .otherLocks].map {
                    $0.unseen("the server does not list its keys", remedy: "Give the user +scan.")
                }
            }
            try await survey.classify(keys.compactMap { KeyBytes($0) }, server)
            cursor = next
            if cursor == "0" { break }
        }
        return survey.findings(among: cursor == "0" ? "" : " among the first \(steps),000 keys")
    }

    private mutating func classify(_ keys: [KeyBytes], _ server: ServerProbe) async throws {
        var locks: [KeyBytes] = []
        for key in keys {
            let library = Self.libraries.first { key.bytes.starts(with: $0.prefix.utf8) }
            let isOwn = !prefix.isEmpty && key.bytes.starts(with: prefix.utf8)
            if let library, !isOwn { others.insert("\(library.prefix)… (\(library.name))") }
            let companion = LockKeys.companion(key)?.kind
            // The server's mark has no expiry, and neither have notes on a server that can evict.
            if companion != .note, isOwn || library != nil || companion != nil { locks.append(key) }
            if companion == nil { foreignKeys += 1 }
            if companion == .fence { foreignKeys -= 1 }
        }
        let commands = locks.map { key in
            var command = RedisCommand("PTTL")
            command.append(key)
            return command
        }
        // PTTL answers -1 for a key without an expiry.
        endless += zip(locks, try await server.ask(commands)).filter { $1 == .integer(-1) }.map(\.0)
    }

    private func findings(among scope: String) -> [Finding] {
        let leftovers = endless.min().map { first in
            Finding.Check.leftovers.warning(
                "keys of locks without an expiry\(scope): \(Set(endless).count), such as \(first.text.prefix(100))",
                remedy: "Another program created them. Delete those that are abandoned locks, and keep data apart."
            )
        }
        let otherLocks =
            others.isEmpty
            ? Finding.Check.otherLocks.ok("no key has the prefix of another library\(scope)")
            : Finding.Check.otherLocks.warning(
                "keys begin with \(others.sorted().joined(separator: ", "))",
                remedy: "To share those locks, write that prefix= into the URL. Redisson needs names of its own."
            )
        return [leftovers ?? Finding.Check.leftovers.ok("all keys of locks expire\(scope)"), otherLocks] + prefixAdvice
    }

    /// No warning: the locks work, and a deployment must not stop because a cache has grown.
    private var prefixAdvice: [Finding] {
        guard prefix.isEmpty, foreignKeys >= Self.manyKeys else { return [] }
        let found = "the URL has no prefix, and the database has at least \(Self.manyKeys) other keys"
        let advice =
            "for a faster list, stop all clients and give them prefix=locks: (it starts without locks or marks)"
        return [Self.prefixCheck.ok("\(found); \(advice)")]
    }
}
