import Synchronization

extension FileStore {
    /// Applies to all later sessions, so call it before the first use.
    package func shareSessions(_ sharing: @escaping SessionSharing) {
        self.sharing.withLock { $0 = sharing }
    }

    /// The session of this store, made on the first use, or when the last session has lost its files.
    ///
    /// - Throws: `LockError.closed(store:)`, or why the directory cannot be used.
    func session() throws(LockError) -> FileSession {
        try state.withLock { state throws(LockError) in
            switch state {
            case .open(let session) where !session.registry.isClosed:
                return session
            case .unused, .open:
                let session = try FileSession(settings, label: label, timers: timers)
                if let sharing = sharing.withLock({ $0 }) { try session.files.share(sharing) }
                state = .open(session)
                return session
            case .closing, .closed:
                throw LockError.closed(store: label)
            }
        }
    }

    /// The session of this store; `nil` if it has had none, or is closed.
    func sessionIfAny() throws(LockError) -> FileSession? {
        let isInUse = state.withLock { state in
            if case .open = state { true } else { false }
        }
        return isInUse ? try session() : nil
    }

    /// Whether the directory may exist: a session exists, or the path does.
    var mayExist: Bool {
        let isUnused = state.withLock { state in
            if case .unused = state { true } else { false }
        }
        // Only root creates the directory of a group, so its absence is an error.
        return !isUnused || settings.configuration.group != nil
            || DirectoryPath.exists(settings.configuration.directory)
            || HardenedService.objection(to: settings.configuration.directory) != nil
    }

    static func reached(_ due: [SessionTimer]) {
        var sessions: [ObjectIdentifier: FileSession] = [:]
        let now = ContinuousClock.now
        for timer in due {
            switch timer {
            case .deadline(let session, let claim):
                _ = session.submit(WorkQueue.Departure(claim: claim, answer: nil, since: now))
            case .change(let signal): signal.raise()
            case .look(let session, let name):
                session.registry.suspect([name])
                sessions[ObjectIdentifier(session)] = session
            }
        }
        for session in sessions.values { session.wakeThread() }
    }

    /// Runs `attempt` until its file is not busy.
    ///
    /// - Returns: `busy` if the timeout has passed.
    /// - Throws: The error of `attempt`, the error of the timeout, or `CancellationError`.
    func section<Result: Sendable>(
        _ timeout: GuardTimeout,
        unless interruption: Interruption = .never,
        _ attempt: () throws(LockError) -> FileSession.Section<Result>
    ) async throws -> FileSession.Section<Result> {
        var backoff: GuardBackoff?
        while true {
            let section = try attempt()
            guard case .busy = section else { return section }
            try interruption.check()
            var next = backoff ?? GuardBackoff(clock: clock, random: settings.random)
            guard try await next.pause(timeout) else { return .busy }
            backoff = next
        }
    }

    /// The error for a file whose guard stays locked.
    func stopped(_ name: LockName, _ session: FileSession) -> LockError {
        let path = excerpt(session.directory.path(ofLock: LockFileName.encode(name)))
        return LockError.storeFailed(
            store: label,
            reason:
                "\(path) stays locked; a process seems to be stopped in the middle of changing it (see fuser \(path))"
        ).caused(by: LockError.busyFile)
    }
}
