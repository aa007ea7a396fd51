import Synchronization

/// Locks between the processes of one machine, in files of one directory.
///
/// No server has to run. Each name has a file with its holders and waiters, in the order of arrival. A kernel lock
/// (`flock`) guards the file for the microseconds in which it is read and changed. Every open store is a *session*,
/// with a file that the kernel keeps locked until the process ends, however it ends. Then the kernel notifies the next
/// waiters, which get the locks; no waiter polls. A release wakes only the next waiter, by a message through a named
/// pipe.
///
/// The first waiter watches the holders' pipes, and every other waiter its predecessor's, so a crash wakes only the
/// next waiter. Dead waiters are skipped. Arrivals, timeouts and hand-overs take constant time. Each write stays within
/// one page and leaves the file valid, and checksums detect damage.
///
/// ## Guarantees and limits
///
/// - The end of a process (`SIGKILL`, crash) at any moment affects no claim of another process, and leaves no lock
///   behind. If forked processes share its open files, the end of the last of them counts.
/// - A *stopped* process (`SIGSTOP`) keeps its locks. If it is stopped in the middle of a change, other requests for
///   that name wait for it; a request that does not wait ends with an error.
/// - Tokens come from the wall clock, or are one above the last token. They increase for as long as the directory
///   exists, whatever the clock does. If the directory is lost (a temporary file system after a restart, files that had
///   not reached the disk at a power failure), they increase unless the clock was set back, or there were more than a
///   million grants a second. Only notes are synced to the disk, since no lock outlives the system except one kept by
///   ``release(_:after:)``.
/// - A full disk does not prevent a release, on file systems that overwrite in place.
/// - Files do not accumulate. An idle lock file is removed when the session that used it has not used it for some
///   seconds, or ends; the files of killed processes are removed within the hour. Only notes stay, a small file for
///   each name that has one. `systemd-tmpfiles` does not remove them; exclude the directory from other cleaners.
/// - Age-based cleaners spare held locks: live files are touched every five minutes, and the directory is locked
///   against `systemd-tmpfiles`. That also leaves the files of an idle directory, because they have the sticky bit.
/// - If the directory or its files are removed, a new process can get a lock that is still held. The holder notices at
///   once with `inotify`, and otherwise within about two seconds. Its lease is then lost, with the reason `removed`.
///   Waiters learn of it from the holder, or by themselves within five minutes, and join the queue again.
/// - ``LockOptions/holdAtLeast`` survives the process, and a reboot if the directory does. It is measured by the boot
///   clock; after a reboot, by the wall clock.
/// - The directory must be on a local file system, and only its owner may be able to write to it or to move it; other
///   directories are refused. All its processes must run as the same user, unless it is
///   shared by a ``FileStoreConfiguration/group``.
public final class FileStore: LockStore {
    enum State {
        case unused
        case open(FileSession)
        case closing(FileSession)
        case closed
    }

    /// `file://` and the absolute path of the directory.
    public let label: String

    let settings: SessionSettings
    let timers: TimerQueue<SessionTimer>
    let state = Mutex(State.unused)
    let sharing = Mutex<SessionSharing?>(nil)

    /// Locks in `directory`, with the system's clocks.
    ///
    /// The directory is not read or created before the first use.
    ///
    /// - Throws: `LockError.invalid(_:)` if the path is not valid.
    public convenience init(directory: String) throws(LockError) {
        try self.init(FileStoreConfiguration(directory: directory))
    }

    /// Locks in the directory of `configuration`.
    ///
    /// - Parameters:
    ///   - configuration: The directory, and the settings for its files.
    ///   - clock: The clock of waits.
    ///   - wallClock: The clock that gives new tokens their lower bound.
    ///   - random: The source of session ids and jitter.
    /// - Throws: `LockError.invalid(_:)` if the path is not valid.
    public init(
        _ configuration: FileStoreConfiguration,
        clock: LeaseClock = .continuous,
        wallClock: WallClock = .system,
        random: RandomSource = .system
    ) throws(LockError) {
        var configuration = configuration
        configuration.directory = try DirectoryPath.absolute(configuration.directory)
        settings = SessionSettings(configuration: configuration, clock: clock, wallClock: wallClock, random: random)
        label = "file://" + configuration.directory
        timers = TimerQueue(clock: clock)
        timers.deliver(to: { due in Self.reached(due) })
    }

    deinit {
        timers.close()
        if case .open(let session) = state.withLock({ $0 }) { session.abandon() }
    }

    /// The clock of waits.
    public var clock: LeaseClock { settings.clock }

    /// All modes, in the order of arrival. Claims last until they are released or the process ends.
    public var capabilities: StoreCapabilities {
        StoreCapabilities(
            modes: Set(LockMode.Kind.allCases),
            ordering: .fifo,
            lifetime: .process,
            listsNames: true,
            forcesRelease: true,
            signalsLoss: true,
            releasesLater: true,
            signalsContention: true,
            keepsNotes: true,
            changesModes: true,
            signalsChanges: true
        )
    }

    /// Releases all held claims, ends all waits, and removes the session's files.
    public func close() async {
        let session = state.withLock { state -> FileSession? in
            guard case .open(let session) = state else {
                if case .unused = state { state = .closed }
                return nil
            }
            state = .closing(session)
            return session
        }
        guard let session else { return }
        timers.close()
        session.refuseWork(.closed(label))
        for name in session.registry.end(waits: .closed(label), holds: .closed) { await giveUp(name, of: session) }
        for file in session.cache.takeAll() { session.retire(file) }
        session.thread.stop()
        session.wakeThread()
        await session.thread.join()
        // The thread never sweeps if no process of this directory lives longer than a beat.
        if var sweeper = Sweeper(ifDue: session), sweeper.run() { sweeper.stop() }
        session.files.remove()
        state.withLock { $0 = .closed }
    }

    private func giveUp(_ name: LockName, of session: FileSession) async {
        // A claim that cannot be taken out of its file counts as dead once the session's files are gone.
        var backoff = GuardBackoff(clock: clock, random: settings.random)
        let timeout = GuardTimeout.limited(.seconds(1), stopped(name, session))
        while case .some(.busy) = try? session.giveUp(name) {
            guard (try? await backoff.pause(timeout)) == true else { return }
        }
    }
}

extension FileStore {
    /// The directory that all processes of this user on this machine share, and that no other user can write to:
    ///
    /// - for root on Linux, `/run/dlock`;
    /// - for every other user, and for root on macOS, `.local/state/dlock` in the home directory of the user database;
    /// - `/tmp/dlock-<uid>` if that home is missing, is not the user's own or is on a network file system, or if there
    ///   is no `/run`; if another user has made this directory, its use fails with an error that says so.
    ///
    /// Root's notes are also kept in `/var/lib/dlock-notes`, so that they survive a reboot. The directory in `/tmp` has
    /// no such place, and refuses at-most-once jobs, named slots and sequences.
    ///
    /// A service should name a directory. If it would get another one than its user's other processes, as with
    /// `ProtectHome=` or `PrivateTmp=`, the use of this one fails.
    public static func defaultDirectory() -> String { DirectoryPath.standard() }

    /// Whether the absence of `directory` shows that there are no locks and no notes. A default one may have its notes
    /// elsewhere, or be the wrong one for this process.
    package static func isEmpty(without directory: String) -> Bool {
        if case .copy(let path) = NoteHome(of: directory), DirectoryPath.exists(path) { return false }
        return HardenedService.objection(to: directory) == nil
    }
}
