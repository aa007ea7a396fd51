extension FileStore {
    /// How often a status is read again if the kernel does not report changes.
    private static let readInterval = Duration.milliseconds(250)

    /// The holders and waiters of `name` with live sessions; see `LockStore.status(of:)`.
    ///
    /// A directory that does not exist is not created.
    ///
    /// - Throws: `LockError` or `CancellationError`.
    public func status(of name: LockName) async throws -> LockStatus {
        mayExist ? try await status(of: name, in: session(), isObserved: false) : LockStatus(name: name)
    }

    /// The same, and a signal for the next change; see `LockStore.status(of:raising:)`.
    public func status(of name: LockName, raising signal: ChangeSignal) async throws -> LockStatus {
        let session = mayExist && settings.configuration.kernelReportsChanges ? try session() : nil
        session?.addObserver(signal, for: name)
        guard let session, session.changes.add(name, in: session.directory) else {
            session?.changes.observers.remove(signal, for: name)
            timers.schedule(.change(signal), at: clock.now.advanced(by: Self.readInterval))
            return try await status(of: name)
        }
        try session.thread.ensureRunning(for: session)
        let status = try await status(of: name, in: session, isObserved: true)
        session.wakeThread()
        // Nothing announces the end of a deferred release.
        if let end = status.holders.compactMap(\.remaining).min() {
            timers.schedule(.change(signal), at: clock.now.advanced(by: min(end, .seconds(60))))
        }
        return status
    }

    private func status(of name: LockName, in session: FileSession, isObserved: Bool) async throws -> LockStatus {
        let result = try await section(.limited(.seconds(1), stopped(name, session))) { () throws(LockError) in
            try session.status(of: name, isObserved: isObserved)
        }
        guard case .done(let status) = result else { return LockStatus(name: name) }
        return status
    }

    /// All names that are held or waited for; see `LockStore.list()`.
    ///
    /// The names are read from the files. Files that are not lock files are ignored.
    ///
    /// - Throws: `LockError` or `CancellationError`.
    public func list() async throws -> [LockStatus] {
        guard mayExist else { return [] }
        let session = try session()
        var result: [LockStatus] = []
        let fileNames = try session.directory.trying("list", "", session.directory.locks.entries)
        for fileName in fileNames where fileName.hasSuffix(LockFileName.suffix) {
            guard let name = try await recordedName(fileName, session), LockFileName.encode(name) == fileName else {
                continue
            }
            let status = try await status(of: name)
            if !status.isIdle { result.append(status) }
        }
        return result.sorted { $0.name < $1.name }
    }

    /// The name in a lock file that is not idle; `nil` for all other files.
    private func recordedName(_ fileName: String, _ session: FileSession) async throws -> LockName? {
        guard let file = try? LockFile.open(fileName: fileName, in: session.directory) else { return nil }
        let timeout = GuardTimeout.until(clock.now.advanced(by: .seconds(1)))
        let result: FileSession.Section<LockName?>
        do {
            result = try await section(timeout) { () throws(LockError) in
                switch try file.attempt(isAlive: session.peers.isAlive, { $0.control.isIdle ? nil : $1 }) {
                case .done(let name): .done(name)
                case .busy: .busy
                case .removed, .empty: .absent
                }
            }
        } catch let error as LockError where !error.isAboutOlderProcess {
            result = .absent
        }
        try Task.checkCancellation()
        guard case .done(let name) = result else { return nil }
        return name
    }
}
