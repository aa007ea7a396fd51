/// A script that runs in the server, atomically.
struct Script: Hashable, Sendable {
    /// What it is called here.
    let name: String
    /// The Lua text.
    let source: String
    /// The SHA-1 of the text in hexadecimal, by which a server knows it.
    let sha1: String

    /// Takes the lock, or joins the queue for it.
    static let acquire = Script(
        "acquire",
        PackageResources.acquire_lua,
        sha1: "0c0c2e5c6e04a711293745d80ffd3c7cc8a84d4f"
    )
    /// Confirms that waiters still wait.
    static let heartbeat = Script(
        "heartbeat",
        PackageResources.heartbeat_lua,
        sha1: "cc77fad1dc641bfa108579cc763ea268b249210a"
    )
    /// Gives a lock back that no other claim waits for.
    static let free = Script("free", PackageResources.free_lua, sha1: "82d0f9bc9b51fd258df1a6548e85e9c0a33173b3")
    /// Gives the lock back, or leaves the queue.
    static let release = Script(
        "release",
        PackageResources.release_lua,
        sha1: "8d55c47f38a354134120b6370916e174cd510f66"
    )
    /// Extends leases.
    static let renew = Script("renew", PackageResources.renew_lua, sha1: "df87fa458302f0b8dd699c77084b36d58ce279f5")
    /// Reads the holders and the waiters.
    static let status = Script("status", PackageResources.status_lua, sha1: "097d5de080581359535da1c21b4badccb1164586")
    /// Finds the names that are in use.
    static let list = Script("list", PackageResources.list_lua, sha1: "066f6dd5a4ff25c731b19f9bfd4525e30e0e03b8")
    /// Takes the lock away from its holders.
    static let force = Script("force", PackageResources.force_lua, sha1: "2671986cfdb04b742c52c7023dd8d74f4ca5f6fb")
    /// Reads the note beside the lock, and the time.
    static let note = Script("note", PackageResources.note_lua, sha1: "c21e8e050577d744e8a8992c8f8ca08e9715581a")
    /// Replaces the note beside a lock that is held.
    static let writeNote = Script(
        "write-note",
        PackageResources.write_note_lua,
        sha1: "825bf7ee028225110ff3a3610b0b225fb61c39a1"
    )

    /// Has a reader hold the lock as the writer, or the other way round.
    static let setMode = Script(
        "set-mode",
        PackageResources.set_mode_lua,
        sha1: "470374327ecf6ae7b288dbe6d4f2686467a97058"
    )

    /// All of them.
    static let all = [acquire, heartbeat, free, release, renew, setMode, status, list, force, note, writeNote]

    private init(_ name: String, _ file: [UInt8], sha1: String) {
        self.name = name
        self.sha1 = sha1
        var source = String(decoding: file, as: UTF8.self)
        let parts = [
            ("holders", PackageResources.holders_lua), ("waiters", PackageResources.waiters_lua),
            ("queue", PackageResources.queue_lua),
        ]
        for (name, file) in parts {
            source.replace("-- @include \(name).lua\n", with: String(decoding: file, as: UTF8.self))
        }
        self.source = source
    }

    /// The command that runs it, up to its keys; keys and arguments are to be added.
    ///
    /// - Parameters:
    ///   - keys: How many keys there are.
    ///   - isKnown: Whether the server has seen the text before, so that its SHA-1 is enough.
    /// - Returns: EVALSHA or EVAL.
    func command(keys: Int, isKnown: Bool) -> RedisCommand {
        var command = RedisCommand(isKnown ? "EVALSHA" : "EVAL", capacity: isKnown ? 512 : 16_384)
        command.append(isKnown ? sha1 : source)
        command.append(Int64(keys))
        return command
    }

    /// What makes a request with `count` keys of a lock fit for a batch; for ``acquire`` and ``free``.
    func fitness(_ keys: LockKeys, count: Int) -> ScriptBatch.Fitness {
        ScriptBatch.Fitness(script: name, keys: count, slot: keys.slot, lock: keys.lock.hashValue)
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
}
