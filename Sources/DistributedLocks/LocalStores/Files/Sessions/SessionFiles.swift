import Synchronization
import SystemCLibrary

/// The two files of a session: one whose lock shows that the session lives, and a named pipe that wakes it.
///
/// `<id>.alive` is locked (`flock`) from before it has its name until the session ends. The kernel frees the lock at
/// the end of the process, however it ends; if forked processes have duplicates, at the end of the last of them.
/// `<id>.wake` takes messages of the size of ``WakeMessage``. It is open for writing while the session lives, so that
/// `poll` reports the end to other sessions that have it open for reading.
final class SessionFiles: Sendable {
    let id: SessionID
    private let directory: LockDirectory
    private let alive: Descriptor
    private let wake: Descriptor
    private let aliveIdentity: FileIdentity
    private let wakeIdentity: FileIdentity
    private let closeCopies = Mutex<(@Sendable () -> Void)?>(nil)
    /// How many bytes the pipe takes before messages are dropped.
    let pipeCapacity: Int

    /// Makes the files of a new session.
    init(in directory: LockDirectory, random: RandomSource) throws(LockError) {
        let id = SessionID(from: random)
        self.id = id
        self.directory = directory
        do throws(PlatformErrno) {
            alive = try Self.makeAlive(id, in: directory)
            do throws(PlatformErrno) {
                wake = try directory.createPipe(SessionFileName.wake.of(id))
                aliveIdentity = FileIdentity(try alive.attributes())
                wakeIdentity = FileIdentity(try wake.attributes())
            } catch {
                SessionFileName.removeFiles(of: id, in: directory)
                throw error
            }
        } catch {
            throw directory.explain(error, trying: "create the session", directory.path(ofSession: id.description))
        }
        pipeCapacity = wake.withNumber(Self.capacity)
    }

    private static func makeAlive(_ id: SessionID, in directory: LockDirectory) throws(PlatformErrno) -> Descriptor {
        let (sessions, temporary) = (directory.sessions, SessionFileName.starting.of(id))
        let file = try directory.create(temporary, in: sessions)
        do throws(PlatformErrno) {
            guard try file.tryLock(exclusive: true) else { throw PlatformErrno(code: EWOULDBLOCK) }
            try sessions.rename(temporary, to: SessionFileName.alive.of(id))
            return file
        } catch {
            try? sessions.remove(temporary)
            throw error
        }
    }

    private static func capacity(of pipe: Int32) -> Int {
        #if os(Linux) || os(Android)
            let getPipeSize: Int32 = 1_032  // F_GETPIPE_SZ, a macro that is not imported
            let size = fcntl(pipe, getPipeSize)
            return size > 0 ? Int(size) : 4_096
        #else
            return 4_096
        #endif
    }

    /// Shares both descriptors until ``remove()``. Removes the files if that fails.
    func share(_ sharing: SessionSharing) throws(LockError) {
        do {
            let close = try sharing(alive.withNumber { $0 }, wake.withNumber { $0 })
            closeCopies.withLock { $0 = close }
        } catch {
            remove()
            throw error
        }
    }

    /// Whether both files still exist; without them, other sessions count the session as dead.
    var areInPlace: Bool {
        holds(SessionFileName.alive, aliveIdentity) && holds(SessionFileName.wake, wakeIdentity)
    }

    private func holds(_ name: SessionFileName, _ identity: FileIdentity) -> Bool {
        guard let info = try? directory.sessions.attributes(of: name.of(id)) else { return false }
        return FileIdentity(info) == identity
    }

    /// Touches both files, so that cleaners do not remove them as old files.
    func touch() {
        alive.touch()
        wake.touch()
    }

    /// Removes both files, which ends the session for all other sessions, even if forked processes have duplicates.
    func remove() {
        SessionFileName.removeFiles(of: id, in: directory)
        alive.unlock()
        let close = closeCopies.withLock { $0.take() }
        close?()
    }

    /// Closes the pipe, which reports the end of this session to others although the process goes on.
    func hangUp() {
        wake.hangUp()
    }

    /// Runs `body` with the number of the session's own pipe.
    func withPipe<Result>(_ body: (Int32) -> Result) -> Result {
        wake.withNumber { body($0) }
    }

    /// Writes `message` into the session's own pipe.
    func wakeSelf(_ message: WakeMessage) {
        wake.write(message.bytes)
    }
}

/// The names of a session's files.
enum SessionFileName: String, CaseIterable {
    case alive
    case wake
    /// The name of ``alive`` until it is locked.
    case starting

    /// The file's name for the session `id`.
    func of(_ id: SessionID) -> String { "\(id).\(rawValue)" }

    /// Removes the files of a session: `alive` last, as it was made first.
    static func removeFiles(of id: SessionID, in directory: LockDirectory) {
        for name in [wake, alive] { try? directory.sessions.remove(name.of(id)) }
    }

    /// Splits a file's name; `nil` if it is not that of a session's file.
    static func parse(_ fileName: String) -> (SessionID, SessionFileName)? {
        let parts = fileName.split(separator: ".", omittingEmptySubsequences: false)
        guard parts.count == 2, let id = SessionID(parts[0]), let kind = SessionFileName(rawValue: String(parts[1]))
        else { return nil }
        return (id, kind)
    }
}
