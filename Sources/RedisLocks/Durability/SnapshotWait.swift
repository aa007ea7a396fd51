/// Waits until a snapshot that began after a write is on disk: a value without I/O.
///
/// It decides only by what the server shows. So all clients share their snapshots, and keep to one rate: at most one in
/// each second, and a slow one is followed by a rest of four times its length.
struct SnapshotWait {
    /// The state of the server. Times are its seconds since 1970.
    struct Status {
        var now: Int64
        /// When the last snapshot has succeeded.
        var lastSave: Int64
        /// How many seconds the last one took, rounded up or down.
        var lastDuration: Int64 = 0
        var isSaving = false
        var hasUnsavedChanges = true
    }

    enum Step {
        case done
        /// Send `BGSAVE`, and look again.
        case start
        /// Look again.
        case wait
        case fail
    }

    private static let mostAttempts = 3

    /// `lastSave` at the first look.
    private var firstSave: Int64?
    /// `lastSave` once no snapshot from before the write was running. Each later one has the write.
    private var lastOldSave: Int64?
    private var attempts = 0
    private var lastAttempt: Int64?

    mutating func next(_ status: Status) -> Step {
        firstSave = firstSave ?? status.lastSave
        if lastOldSave == nil, !status.isSaving || status.lastSave != firstSave { lastOldSave = status.lastSave }
        guard status.hasUnsavedChanges, status.lastSave == lastOldSave ?? status.lastSave else { return .done }
        // The server shows only whole seconds, so a snapshot must not end in the second of the one before.
        let rest = status.lastSave...status.lastSave + 4 * max(0, status.lastDuration - 1)
        if status.isSaving || rest.contains(status.now) || status.now == lastAttempt { return .wait }
        guard attempts < Self.mostAttempts else { return .fail }
        attempts += 1
        lastAttempt = status.now
        return .start
    }
}

extension SnapshotWait.Status {
    static let commands = [RedisCommand("TIME"), RedisCommand("INFO", "persistence")]

    /// Reads the replies to ``commands``; `nil` if they make no sense.
    init?(_ replies: [RESPValue]) {
        guard replies.count == 2 else { return nil }
        let facts = ServerFacts(info: replies[1])
        // The bound keeps sums from overflowing.
        let times = 0..<Int64(1) << 40
        guard let now = replies[0].elements?.first?.number, let lastSave = facts.number("rdb_last_save_time"),
            times.contains(lastSave)
        else { return nil }
        self.init(now: now, lastSave: lastSave)
        lastDuration = facts.number("rdb_last_bgsave_time_sec").flatMap { times.contains($0) ? $0 : nil } ?? 0
        isSaving = facts["rdb_bgsave_in_progress"] == "1"
        hasUnsavedChanges = facts["rdb_changes_since_last_save"] != "0"
    }
}
