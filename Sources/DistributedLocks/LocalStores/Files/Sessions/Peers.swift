import SystemCLibrary

/// The other sessions of a directory: probes, messages and watches, by their files.
struct Peers: Sendable {
    let directory: LockDirectory
    /// Called when the process has no free descriptor, to close some.
    let makeRoom: @Sendable () -> Void

    /// Whether a session lives. A session that cannot be probed counts as alive.
    func isAlive(_ id: SessionID) -> Bool {
        Self.isLocked { () throws(PlatformErrno) in
            try directory.open(SessionFileName.alive.of(id), in: directory.sessions, O_RDONLY, makeRoom: makeRoom)
        }
    }

    /// Whether the session with files in the private directory `sessions` lives.
    static func isAlive(_ id: SessionID, in sessions: Descriptor) -> Bool {
        isLocked { () throws(PlatformErrno) in
            try Descriptor.open(SessionFileName.alive.of(id), in: sessions, O_RDONLY | O_NONBLOCK)
        }
    }

    /// The user of a session.
    func user(of id: SessionID) -> UInt32? {
        try? directory.sessions.attributes(of: SessionFileName.alive.of(id))?.st_uid
    }

    private static func isLocked(_ open: () throws(PlatformErrno) -> Descriptor) -> Bool {
        do throws(PlatformErrno) {
            let file = try open()
            // A shared lock, so that sessions that probe at the same time do not count each other as the live session.
            let isDead = try file.tryLock(exclusive: false)
            if isDead { file.unlock() }
            return !isDead
        } catch {
            return error.code != ENOENT
        }
    }

    /// Sends a message to another session.
    ///
    /// - Returns: `false` if the session no longer has a pipe.
    func send(_ message: WakeMessage, to id: SessionID) -> Bool {
        do throws(PlatformErrno) {
            // Open for reading as well: writing to a pipe without a reader would end the process with SIGPIPE.
            try open(SessionFileName.wake.of(id), O_RDWR).write(message.bytes)
            return true
        } catch {
            return error.code != ENOENT
        }
    }

    /// Opens a session's pipe, so that `poll` reports its end (`POLLHUP`). Nothing is ever read from it.
    ///
    /// - Returns: `nil` if the session has ended.
    func watch(_ id: SessionID) throws(PlatformErrno) -> Descriptor? {
        do throws(PlatformErrno) {
            return try open(SessionFileName.wake.of(id), O_RDONLY)
        } catch  where error.code == ENOENT {
            return nil
        }
    }

    private func open(_ fileName: String, _ flags: Int32) throws(PlatformErrno) -> Descriptor {
        try directory.open(fileName, in: directory.sessions, flags, kind: S_IFIFO, makeRoom: makeRoom)
    }
}
