import DistributedLocks

/// The server has taken a write, and its replicas or its disk have not confirmed it in time. A retry may succeed.
struct UnconfirmedWrite: Error {
    let reason: String

    init(_ reason: String) { self.reason = reason }
}

/// The server cannot keep a write until an operator acts.
struct UnkeptWrite: Error, Equatable {
    /// A clause about the server.
    let cause: String
    let remedy: String
    var subject = "job marks, sequences, detached leases and long minimum holds"

    var reason: String {
        "it cannot keep \(subject): \(cause); \(remedy), or accept their loss with durability=off in the URL"
    }
}

/// How a server keeps a write through a crash and a failover, as far as it shows that: a value without I/O.
struct KeepingPlan: Hashable, Sendable {
    enum Disk: Hashable, Sendable {
        /// The server writes to an append-only file before it replies.
        case appendOnly
        /// The same, and `WAITAOF` tells when the file is synced.
        case syncedLater
        case snapshot
        /// A service that offers no disk has only its replicas.
        case none
        /// A service does not show how it stores data.
        case hidden
    }

    /// A snapshot of more data takes seconds, and up to as much memory again.
    static let largestSnapshot: Int64 = 256 << 20
    private static let appendOnlyRemedy = "set appendonly yes"

    static let snapshotAlone = KeepingPlan(disk: .snapshot, replicas: 0)

    var disk: Disk
    /// How many replicas have to confirm the write.
    var replicas: Int
    var canEvict = false

    /// Whether it waits in a command that holds up all later ones on its connection.
    var blocks: Bool { replicas > 0 || disk == .syncedLater }

    /// Whether the plan also depends on ``ServerFacts/storageCommands``.
    static func needsSettings(_ facts: ServerFacts) -> Bool {
        facts.number("aof_enabled").map { $0 == 0 || hasWaitForDisk(facts) } ?? false
    }

    private static func hasWaitForDisk(_ facts: ServerFacts) -> Bool {
        let version = facts["redis_version"]?.split(separator: ".").prefix(2).compactMap { Int($0) } ?? []
        return version.count == 2 && (version[0], version[1]) >= (7, 2)
    }
}

extension KeepingPlan {
    /// - Parameters:
    ///   - write: What has to be kept.
    ///   - facts: What the server shows.
    ///   - grace: The restart grace, which covers the eviction of a shorter lease.
    /// - Throws: Why nothing can keep the write.
    init(for write: DurableWrite, _ facts: ServerFacts, grace: Duration?) throws(UnkeptWrite) {
        if facts.infoRefusal?.isAboutMissingCommand == false {
            throw UnkeptWrite(cause: "the user may not ask how it stores data", remedy: "give the user +info")
        }
        let policy = facts["maxmemory_policy"] ?? "noeviction"
        let canEvict = facts.number("maxmemory") ?? 0 > 0 && policy != "noeviction"
        if canEvict { try Self.checkEviction(of: write, policy: policy, grace: grace) }
        self.init(disk: try Self.disk(facts), replicas: facts.replicaCount ?? 0, canEvict: canEvict)
    }

    private static func checkEviction(of write: DurableWrite, policy: String, grace: Duration?) throws(UnkeptWrite) {
        var refusal = UnkeptWrite(
            cause: "it may evict them (\(excerpt(policy)))",
            remedy: "set maxmemory-policy noeviction"
        )
        switch write {
        case .note:
            if !policy.hasPrefix("volatile") { throw refusal }
        // A lock needs its expiry, so every policy can evict it.
        case .detachedLease(let time), .deferredRelease(let time):
            refusal.subject = "detached leases and minimum holds beyond the restart grace"
            if time > grace ?? .zero { throw refusal }
        }
    }

    private static func disk(_ facts: ServerFacts) throws(UnkeptWrite) -> Disk {
        guard let hasLog = facts.number("aof_enabled") else { return .hidden }
        if hasLog == 1 {
            // With `always` the reply follows the sync. With `no` the server never syncs, and `WAITAOF` never returns.
            let needsWait = hasWaitForDisk(facts) && !["always", "no"].contains(facts["appendfsync"])
            return needsWait ? .syncedLater : .appendOnly
        }
        if facts.snapshotRefusal?.isAboutMissingCommand == true {
            guard facts.replicaCount ?? 0 == 0 else { return .none }
            throw UnkeptWrite(
                cause: "it has neither a disk nor a replica",
                remedy: "turn on persistence or add a replica"
            )
        }
        if facts.snapshotRefusal?.code == "NOPERM" || facts.configRefusal?.code == "NOPERM" {
            throw UnkeptWrite(
                cause: "it has no append-only file, and the user may take no snapshot",
                remedy: appendOnlyRemedy
            )
        }
        if facts["save"] == "" { throw UnkeptWrite(cause: "it writes nothing to disk", remedy: appendOnlyRemedy) }
        guard facts.number("used_memory") ?? 0 <= largestSnapshot else {
            let cause =
                "it has no append-only file, and too much data for a snapshot (over \(largestSnapshot >> 20) MiB)"
            throw UnkeptWrite(cause: cause, remedy: appendOnlyRemedy)
        }
        return .snapshot
    }
}
