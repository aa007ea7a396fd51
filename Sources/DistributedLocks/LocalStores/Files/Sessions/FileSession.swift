import Synchronization
import SystemCLibrary

/// One open ``FileStore`` in its directory: two files, the registry of its claims, and a thread that receives the
/// messages of other sessions.
final class FileSession: Sendable {
    /// The outcome of an attempt at a critical section.
    enum Section<Result: Sendable>: Sendable {
        case done(Result)
        /// Another process is in a critical section of the same file.
        case busy
        /// There is no such file.
        case absent
    }

    /// The context of a change of a queue, and the other entries that the change concerns.
    struct QueueStep {
        var context: QueueContext<SessionTag>
        var news = QueueNews<SessionTag>()
        let name: LockName
        let file: FileIdentity
        /// Whether the set of watched sessions has changed.
        var hasNews = false
    }

    let directory: LockDirectory
    let settings: SessionSettings
    let files: SessionFiles
    let registry: SessionRegistry
    let thread: SessionThread
    let peers: Peers
    let workQueue = WorkQueue()
    let changes = ChangeWatch()
    let timers: TimerQueue<SessionTimer>
    let cache: LockFileCache
    let tokenFloor: TokenFloor
    private let spares = SpareDescriptors()

    /// Opens the directory and makes a session in it.
    init(
        _ settings: SessionSettings,
        label: String,
        timers: TimerQueue<SessionTimer>
    ) throws(LockError) {
        let configuration = settings.configuration
        let cache = LockFileCache(limit: configuration.openFileLimit)
        let probe = configuration.fileSystemProbe
        directory = try LockDirectory(
            path: configuration.directory,
            group: configuration.group,
            label: label,
            random: settings.random,
            probe: probe
        )
        guard directory.root.hasRoom(for: SpareDescriptors.needed) else {
            throw LockError(PlatformErrno(code: EMFILE), trying: "use \(configuration.directory)", store: label)
        }
        files = try SessionFiles(in: directory, random: settings.random)
        let makeRoom = { @Sendable [spares] in
            cache.clear()
            spares.give()
        }
        peers = Peers(directory: directory, makeRoom: makeRoom)
        registry = SessionRegistry(label: label)
        thread = SessionThread(label: label)
        tokenFloor = TokenFloor(in: directory)
        self.settings = settings
        self.cache = cache
        self.timers = timers
        spares.refill()
        LocalSessions.add(self)
    }

    deinit {
        LocalSessions.remove(id)
    }

    var id: SessionID { files.id }

    var configuration: FileStoreConfiguration { settings.configuration }

    /// Tries to change the queue of `name`, and sends messages to the sessions that the change concerns. Never blocks
    /// for long.
    ///
    /// - Parameters:
    ///   - name: The name.
    ///   - creating: Whether to make the file if there is none.
    ///   - checksPlace: Whether to check that the file still exists; a session that holds the lock need not.
    ///   - change: Runs inside the file's critical section.
    /// - Returns: The result of `change`, or the reason why it did not run.
    /// - Throws: The error of `change`, or the reason why the file cannot be used.
    func attempt<Result: Sendable>(
        _ name: LockName,
        creating: Bool,
        checksPlace: Bool = true,
        _ change: (inout FileQueue, inout QueueStep) throws(LockError) -> Result
    ) throws(LockError) -> Section<Result> {
        // A file can be removed between opening and locking it, but hardly often in a row.
        for _ in 0..<100 {
            guard let file = try open(name, creating: creating) else { return .absent }
            switch try attempt(file, checksPlace: checksPlace, change) {
            case .done(let result): return .done(result)
            case .busy: return .busy
            case .empty: return .absent
            case .removed:
                dissolve(file, of: name)
                cache.drop(file, for: name)
            }
        }
        throw .storeFailed(
            store: directory.label,
            reason:
                "\(excerpt(directory.path(ofLock: LockFileName.encode(name)))) is removed repeatedly; find the program that removes it"
        )
    }

    /// The same for a file that is open already.
    func attempt<Result: Sendable>(
        _ file: LockFile,
        checksPlace: Bool = true,
        _ change: (inout FileQueue, inout QueueStep) throws(LockError) -> Result
    ) throws(LockError) -> LockFile.GuardedResult<Result> {
        var news = QueueNews<SessionTag>()
        var hasNews = false
        defer {
            deliver(news)
            spares.refill()
            if hasNews { wakeThread() }
        }
        var name: LockName?
        do throws(LockError) {
            return try file.attempt(checksPlace: checksPlace, isAlive: peers.isAlive) {
                queue,
                found throws(LockError) in
                name = found
                var step = QueueStep(context: context(), name: found, file: file.identity)
                // A new file continues the tokens of the removed one. It has to store that number, since this step may
                // grant nothing.
                if queue.isNew { queue.control.lastToken = try tokenFloor.read(makeRoom: peers.makeRoom) }
                let result = try change(&queue, &step)
                try follow(&queue, &step)
                (news, hasNews) = (step.news, step.hasNews)
                return result
            }
        } catch {
            news = QueueNews()
            if let name, registry.uses(name) {
                registry.suspect([name])
                hasNews = true
            }
            throw error
        }
    }

    private func context() -> QueueContext<SessionTag> {
        let now = settings.wallClock.now
        var known: [SessionID: Bool] = [:]
        return QueueContext(
            floor: FencingToken(rawValue: UInt64(max(1, now.microseconds))),
            since: { _ in now },
            isGone: { [self] mark in
                if let kept = mark.tag.kept { return remaining(kept) <= .zero }
                if mark.tag.session == id { return false }
                if let answer = known[mark.tag.session] { return answer }
                let answer = !peers.isAlive(mark.tag.session)
                known[mark.tag.session] = answer
                return answer
            },
            admit: { [self] mark in
                mark.tag.session != id || registry.isWaiting(mark.owner) ? mark.tag : nil
            },
            found: { [self] owner, place in registry.move(owner, to: place) }
        )
    }

    /// The time until the end of a claim that is kept without a process.
    func remaining(_ kept: KeptUntil) -> Duration {
        kept.remaining(configuration.bootClock, settings.wallClock)
    }

    /// The lock file of `name`; `nil` if there is none and it is not to be created.
    func open(_ name: LockName, creating: Bool) throws(LockError) -> LockFile? {
        if let file = cache[name] { return file }
        guard let file = try LockFile.open(name, in: directory, creating: creating, makeRoom: peers.makeRoom) else {
            return nil
        }
        let (kept, evicted) = cache.keep(file, for: name)
        if let evicted { retire(evicted) }
        return kept
    }

    /// Removes a lock file that this session has used, if the lock has neither holders nor waiters.
    func retire(_ file: LockFile) {
        _ = try? file.removeIfIdle { token throws(LockError) in try tokenFloor.raise(to: token) }
    }
}

// MARK: - Messages

extension FileSession {
    /// Has the session's own waiters watch their new predecessors.
    private func follow(_ queue: inout FileQueue, _ step: inout QueueStep) throws(LockError) {
        for item in step.news.moved where item.mark.tag.session == id {
            try watch(item.mark.owner, at: item.position, &queue, &step)
        }
    }

    /// Has the own waiter `owner`, at `position`, watch its predecessor, or the holders if it is the first waiter.
    func watch(
        _ owner: OwnerID,
        at position: UInt64,
        _ queue: inout FileQueue,
        _ step: inout QueueStep
    ) throws(LockError) {
        var sessions: [SessionID] = []
        var kept: Duration?
        for mark in try queue.targets(of: position) {
            if let until = mark.tag.kept {
                kept = min(kept ?? .seconds(Int64.max), remaining(until))
            } else if mark.tag.session != id, !sessions.contains(mark.tag.session) {
                sessions.append(mark.tag.session)
            }
        }
        if registry.watch(sessions, for: owner) { step.hasNews = true }
        if let kept { timers.schedule(.look(self, step.name), at: settings.clock.now.advanced(by: kept)) }
    }

    private func deliver(_ news: QueueNews<SessionTag>) {
        for mark in news.revoked { deliver(.revoked, mark) }
        for item in news.granted { deliver(.granted, item.mark) }
        for item in news.moved where item.mark.tag.session != id { deliver(.recheck, item.mark) }
    }

    /// Sends a message to the session of a holder or waiter.
    func deliver(_ kind: WakeMessage.Kind, _ mark: QueueMark<SessionTag>) {
        let message = WakeMessage(kind, owner: mark.owner, token: mark.token ?? FencingToken(rawValue: 0))
        if mark.tag.session == id {
            receive(message)
        } else if kind == .granted, let session = LocalSessions[mark.tag.session] {
            session.receive(message)
        } else if mark.tag.session != .none {
            // The sessions that watch a dead session notice its end.
            _ = peers.send(message, to: mark.tag.session)
        }
    }

    /// Handles the messages in the pipe.
    func receiveMessages(_ buffer: inout MessageBuffer) {
        let (messages, byteCount) = files.withPipe { buffer.drain($0) }
        for message in messages { receive(message) }
        // With this many bytes the pipe may have been full, and messages dropped.
        if byteCount >= files.pipeCapacity / 2 { registry.suspect(registry.names) }
    }

    /// Handles a message.
    func receive(_ message: WakeMessage) {
        switch message.kind {
        case .look: break
        case .granted: registry.grant(message.owner, message.token)
        case .revoked: registry.lose(message.owner, message.token, .revoked)
        case .recheck: registry.suspect(place: message.owner)
        case .review: if let name = registry.name(of: message.owner) { registry.suspect([name]) }
        }
    }

    /// Wakes the session's thread.
    func wakeThread() {
        files.wakeSelf(.look)
    }
}
