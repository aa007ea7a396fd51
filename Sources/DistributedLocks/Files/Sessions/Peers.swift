import SystemCLibrary

/// The other sessions of a directory: probes, messages and watches, by their files.
struct Peers: Sendable {
    let directory: LockDirectory
    /// Called when the process has no free descriptor, to close some.
    let makeRoom: @Sendable () -> Void

    /// Whether a session lives. A session that cannot be probed counts as alive.
    func isAlive(_ id: SessionID) -> Bool { Self.isAlive(id, in: directory.sessions, makeRoom: makeRoom) }

    /// Whether the session with files in the directory `sessions` lives.
    static func isAlive(_ id: SessionID, in sessions: Descriptor, makeRoom: (() -> Void)? = nil) -> Bool {
        do throws(PlatformErrno) {
            let flags = O_RDONLY | O_NONBLOCK
            let file = try Descriptor.open(SessionFileName.alive.of(id), in: sessions, flags, makeRoom: makeRoom)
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
            try open(SessionFileName.wake.of(id), O_RDWR | O_NONBLOCK).write(message.bytes)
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
            return try open(SessionFileName.wake.of(id), O_RDONLY | O_NONBLOCK)
        } catch  where error.code == ENOENT {
            return nil
        }
    }

    private func open(_ fileName: String, _ flags: Int32) throws(PlatformErrno) -> Descriptor {
        try Descriptor.open(fileName, in: directory.sessions, flags, makeRoom: makeRoom)
    }
}
