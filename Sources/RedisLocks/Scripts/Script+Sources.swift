import CRedisScripts

// The Lua scripts of the Redis store. Their texts are in the module CRedisScripts. Each `sha1` must be the digest of
// the text with its includes expanded, because a call sends only the digest to a server that knows the script.
//
// A claim is one request for a lock. A note is a small text that is stored beside a lock.

extension Script {
    /// Takes the lock, or joins the queue for it.
    static let acquire = Script(
        "acquire",
        dlock_acquire_lua,
        sha1: "f7b6fefd077e0bcd555a43870df61d66fec43e57"
    )
    /// Confirms that waiters still wait.
    static let heartbeat = Script(
        "heartbeat",
        dlock_heartbeat_lua,
        sha1: "1250239e0eb0b75d4d6e142219765edf5d20791e"
    )
    /// Acquires free locks, and releases locks that no other claim waits for.
    static let free = Script("free", dlock_free_lua, sha1: "d52fbb41c6852019af7c6953b260147954ca61fa")
    /// The same for the readers, or the permits, of one lock.
    static let share = Script("share", dlock_share_lua, sha1: "67069cf78f95cfe06ca3f6f75802c3fbba8f398b")
    /// Releases the lock, or leaves the queue.
    static let release = Script(
        "release",
        dlock_release_lua,
        sha1: "4b08fe11b9c30d6e0c94047e512ae11828c5f446"
    )
    /// Extends leases.
    static let renew = Script("renew", dlock_renew_lua, sha1: "35738e272e220c27b358b49cc55e3733804b6c44")
    /// Reads the holders and the waiters.
    static let status = Script("status", dlock_status_lua, sha1: "f7a0f5324b5286c6d78d6357f1fa481d1e40958b")
    /// Picks the locks among any keys.
    static let sift = Script("sift", dlock_sift_lua, sha1: "64470de0bc4abe65a9a7799cc6b826be242d13c6")
    /// Takes the lock away from its holders.
    static let force = Script("force", dlock_force_lua, sha1: "082bf9eb7b8971a02385b60d687f4c927f074cf5")
    /// Reads the note beside the lock, and the time.
    static let note = Script("note", dlock_note_lua, sha1: "c21e8e050577d744e8a8992c8f8ca08e9715581a")
    /// Replaces the note beside a lock that is held.
    static let writeNote = Script(
        "write-note",
        dlock_write_note_lua,
        sha1: "11b5605e7688d3089e5e544d6455af506290d75f"
    )

    /// Has a reader hold the lock as the writer, or the other way round.
    static let setMode = Script(
        "set-mode",
        dlock_set_mode_lua,
        sha1: "979a6c88ed3d6d4860cd8bbe714ad45e6f29e33d"
    )
    /// Tells when the server may last have lost locks.
    static let mark = Script("mark", dlock_mark_lua, sha1: "92d806402682a8b90757e25612183fb023734dbd")

    /// All of them.
    static let all = [
        acquire, heartbeat, free, share, release, renew, setMode, status, force, note, writeNote, mark, sift,
    ]

    /// Whether a call can end with a ``ScriptTrailer``: the arguments that tell of a pause or a recent outage. `free`
    /// and `share` get that of an acquire in their batch.
    var canGrant: Bool { Self.granting.contains(self) }

    private static let granting = [acquire, heartbeat, release, setMode, force]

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
