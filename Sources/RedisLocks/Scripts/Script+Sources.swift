import CRedisScripts

// The Lua scripts of the Redis store. Their texts are in the module CRedisScripts. Each `sha1` must be the digest of
// the text with its includes expanded, because a call sends only the digest to a server that knows the script.
//
// A claim is one request for a lock. A note is a small text that is stored beside a lock. The restart grace is the time
// for which a server that may have lost its locks grants none.

extension Script {
    /// Takes the lock, or joins the queue for it.
    static let acquire = Script(
        "acquire",
        dlock_acquire_lua,
        sha1: "19fbc54e17f23d46aea96c7de018f18b83b55aed"
    )
    /// Confirms that waiters still wait.
    static let heartbeat = Script(
        "heartbeat",
        dlock_heartbeat_lua,
        sha1: "1bec096cd05e07496ea99c51c8170cdbcf80e1cd"
    )
    /// Acquires free locks, and releases locks that no other claim waits for.
    static let free = Script("free", dlock_free_lua, sha1: "11461b2c6fc018cdf9a6bb4a22784917e8a5c5a6")
    /// The same for the readers, or the permits, of one lock.
    static let share = Script("share", dlock_share_lua, sha1: "034a058a900ce0346096978546cc1e7102efe732")
    /// Releases the lock, or leaves the queue.
    static let release = Script(
        "release",
        dlock_release_lua,
        sha1: "f00154ee442e20f19b47c2a6c7afca6ee94218ac"
    )
    /// Extends leases.
    static let renew = Script("renew", dlock_renew_lua, sha1: "35738e272e220c27b358b49cc55e3733804b6c44")
    /// Reads the holders and the waiters.
    static let status = Script("status", dlock_status_lua, sha1: "f7a0f5324b5286c6d78d6357f1fa481d1e40958b")
    /// Picks the locks among any keys.
    static let sift = Script("sift", dlock_sift_lua, sha1: "64470de0bc4abe65a9a7799cc6b826be242d13c6")
    /// Takes the lock away from its holders.
    static let force = Script("force", dlock_force_lua, sha1: "c9d55655b15fdbeaf68d5775e4f6e76909565ed3")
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
        sha1: "74a3ef9c50a664060e20d59c87cea84f9f308a5a"
    )
    /// Starts the restart grace.
    static let mark = Script("mark", dlock_mark_lua, sha1: "d1f6846446f3d10e6d8d6985952391cfd3a8e0cf")

    /// All of them.
    static let all = [
        acquire, heartbeat, free, share, release, renew, setMode, status, force, note, writeNote, mark, sift,
    ]

    /// The scripts whose calls can end with a ``ScriptTrailer``: the key and arguments that tell of a restart grace or
    /// a recent outage. `free` and `share` get that of an acquire in their batch.
    static let withTrailer = [acquire, heartbeat, release, setMode, force, mark]

    private convenience init(
        _ name: String,
        _ file: @autoclosure @escaping @Sendable () -> UnsafePointer<UInt8>,
        sha1: String
    ) {
        self.init(name: name, sha1: sha1) { Script.expandingIncludes(of: file()) }
    }

    private static func expandingIncludes(of file: UnsafePointer<UInt8>) -> String {
        var source = String(cString: file)
        let parts = [
            ("holders", dlock_holders_lua), ("waiters", dlock_waiters_lua),
            ("queue", dlock_queue_lua), ("times", dlock_times_lua), ("grace", dlock_grace_lua),
        ]
        for (name, file) in parts {
            source.replace("-- @include \(name).lua\n", with: String(cString: file))
        }
        return source
    }
}
