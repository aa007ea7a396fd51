import CRedisScripts

extension Script {
    /// Takes the lock, or joins the queue for it.
    static let acquire = Script(
        "acquire",
        dlock_acquire_lua,
        sha1: "946666dc6864200db3b5ddeac73bf4d48413dd76"
    )
    /// Confirms that waiters still wait.
    static let heartbeat = Script(
        "heartbeat",
        dlock_heartbeat_lua,
        sha1: "504d2c6ac6cd95a21f3340887e8cdc3c52a02856"
    )
    /// Takes free locks, and gives back locks that no other claim waits for.
    static let free = Script("free", dlock_free_lua, sha1: "d69b7ff8c71e115d7cb16c0fed1b6e5e1d4ada05")
    /// The same for the readers, or the permits, of one lock.
    static let share = Script("share", dlock_share_lua, sha1: "287e1d3ab001dba986f8696e22221ae33461bd48")
    /// Gives the lock back, or leaves the queue.
    static let release = Script(
        "release",
        dlock_release_lua,
        sha1: "83e1996a1b6e077bfd9db05706a8c7339fe1ce59"
    )
    /// Extends leases.
    static let renew = Script("renew", dlock_renew_lua, sha1: "35738e272e220c27b358b49cc55e3733804b6c44")
    /// Reads the holders and the waiters.
    static let status = Script("status", dlock_status_lua, sha1: "f7a0f5324b5286c6d78d6357f1fa481d1e40958b")
    /// Takes the lock away from its holders.
    static let force = Script("force", dlock_force_lua, sha1: "e5fce8068483ab9f48112075cc07e2e57d0cc793")
    /// Reads the note beside the lock, and the time.
    static let note = Script("note", dlock_note_lua, sha1: "c21e8e050577d744e8a8992c8f8ca08e9715581a")
    /// Replaces the note beside a lock that is held.
    static let writeNote = Script(
        "write-note",
        dlock_write_note_lua,
        sha1: "9ec1b7e035ddbf418173e9652f323ac4be1bd204"
    )

    /// Has a reader hold the lock as the writer, or the other way round.
    static let setMode = Script(
        "set-mode",
        dlock_set_mode_lua,
        sha1: "93f906ad8431644935addf1a93df64983a3f9f5f"
    )
    /// Starts the restart grace.
    static let mark = Script("mark", dlock_mark_lua, sha1: "5634c30154a69c0332b25d270a6eeb8c828e83e7")

    /// All of them.
    static let all = [acquire, heartbeat, free, share, release, renew, setMode, status, force, note, writeNote, mark]

    /// Those whose requests get a ``ScriptTrailer``. `free` and `share` get that of an acquire in their batch.
    static let withTrailer = [acquire, heartbeat, release, setMode, force, mark]

    private convenience init(_ name: String, _ file: UnsafePointer<UInt8>, sha1: String) {
        var source = String(cString: file)
        let parts = [
            ("holders", dlock_holders_lua), ("waiters", dlock_waiters_lua),
            ("queue", dlock_queue_lua), ("times", dlock_times_lua), ("grace", dlock_grace_lua),
        ]
        for (name, file) in parts {
            source.replace("-- @include \(name).lua\n", with: String(cString: file))
        }
        self.init(name: name, source: source, sha1: sha1)
    }
}
