import CRedisScripts

extension Script {
    /// Takes the lock, or joins the queue for it.
    static let acquire = Script(
        "acquire",
        dlock_acquire_lua,
        sha1: "535f830f92fb078d788967510248308bae246ed2"
    )
    /// Confirms that waiters still wait.
    static let heartbeat = Script(
        "heartbeat",
        dlock_heartbeat_lua,
        sha1: "6deb971f5e95fedd55837fdd126be9830d0eafee"
    )
    /// Takes free locks, and gives back locks that no other claim waits for.
    static let free = Script("free", dlock_free_lua, sha1: "785f9fbf488ecc0402f3d5d527f3879b62cad214")
    /// The same for the readers, or the permits, of one lock.
    static let share = Script("share", dlock_share_lua, sha1: "45b6c9fd339e0985cd232e691316af16060fd390")
    /// Gives the lock back, or leaves the queue.
    static let release = Script(
        "release",
        dlock_release_lua,
        sha1: "1fde88849ca878f1877682074bc1f327b4338e17"
    )
    /// Extends leases.
    static let renew = Script("renew", dlock_renew_lua, sha1: "b879abe42ac577c03316ab580a327184cd64e3f5")
    /// Reads the holders and the waiters.
    static let status = Script("status", dlock_status_lua, sha1: "c9bdbd672d75ef5981c3b5944b1bed28215f9a0c")
    /// Takes the lock away from its holders.
    static let force = Script("force", dlock_force_lua, sha1: "e1f69f8a41b17202bda676ebb4c244d507a2cac2")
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
        sha1: "44eeb3a0eb5cc0bbac1a0f2f2ac886a8d66941c8"
    )

    /// All of them.
    static let all = [acquire, heartbeat, free, share, release, renew, setMode, status, force, note, writeNote]

    private convenience init(_ name: String, _ file: UnsafePointer<UInt8>, sha1: String) {
        var source = String(cString: file)
        let parts = [
            ("holders", dlock_holders_lua), ("waiters", dlock_waiters_lua),
            ("queue", dlock_queue_lua), ("times", dlock_times_lua),
        ]
        for (name, file) in parts {
            source.replace("-- @include \(name).lua\n", with: String(cString: file))
        }
        self.init(name: name, source: source, sha1: sha1)
    }
}
