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
        sha1: "95752c33815dfca910aecf7a8457d942aa4c87c3"
    )
    /// Confirms that waiters still wait.
    static let heartbeat = Script(
        "heartbeat",
        PackageResources.heartbeat_lua,
        sha1: "5f6889080742b15255ab3f1923ddf34f5133a3db"
    )
    /// Gives a lock back that no other claim waits for.
    static let free = Script("free", PackageResources.free_lua, sha1: "2b31a801cf9ab693b598f9f98ba5017b2b6e51c5")
    /// Gives the lock back, or leaves the queue.
    static let release = Script(
        "release",
        PackageResources.release_lua,
        sha1: "6814007d335b7fa3201050b2409f14f8aa5df918"
    )
    /// Extends leases.
    static let renew = Script("renew", PackageResources.renew_lua, sha1: "b9a278458e89ea32ce45e706740171f32428ec41")
    /// Reads the holders and the waiters.
    static let status = Script("status", PackageResources.status_lua, sha1: "3993aed412c2a76e5f724716c17f7a1e8aa15de9")
    /// Finds the names that are in use.
    static let list = Script("list", PackageResources.list_lua, sha1: "a46c187a98fd995ed4b27a40d11e95753a0b4b95")
    /// Takes the lock away from its holders.
    static let force = Script("force", PackageResources.force_lua, sha1: "a0f7ba17780f33ccd1d06a84e4bd1a7fd904384e")
    /// Reads the note beside the lock, and the time.
    static let note = Script("note", PackageResources.note_lua, sha1: "c21e8e050577d744e8a8992c8f8ca08e9715581a")
    /// Replaces the note beside a lock that is held.
    static let writeNote = Script(
        "write-note",
        PackageResources.write_note_lua,
        sha1: "a6172ee3af12019a994df94330ce9be2efe36818"
    )

    /// Has a reader hold the lock as the writer, or the other way round.
    static let setMode = Script(
        "set-mode",
        PackageResources.set_mode_lua,
        sha1: "2012aeacd261588bd7f75f44e4f7cf6fa9bbd291"
    )

    /// All of them.
    static let all = [acquire, heartbeat, free, release, renew, setMode, status, list, force, note, writeNote]

    private init(_ name: String, _ file: [UInt8], sha1: String) {
        self.name = name
        self.sha1 = sha1
        var source = String(decoding: file, as: UTF8.self)
        let parts = [
            ("holders", PackageResources.holders_lua), ("queue", PackageResources.queue_lua),
            ("waiters", PackageResources.waiters_lua),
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
}

extension RedisCommand {
    /// Adds the lock and the keys beside it, in the order in which the scripts expect them.
    mutating func append(_ keys: LockKeys) {
        append(keys.lock)
        append(keys.companion(.fence))
        append(keys.companion(.queue))
        append(keys.companion(.clients))
    }
}
