import SystemCLibrary

/// The loop of a session's thread. It sleeps until another session sends a message or ends, or a task leaves work, and
/// handles the event.
///
/// While the session is in use, it beats every tenth of a second for the work of ``Housekeeping``; otherwise it sleeps
/// until an event. It never waits for a lock: a busy file is tried again a little later. It uses the kernel's monotonic
/// clock and not the injected one, since `poll` does.
struct SessionLoop {
    typealias Clock = ContinuousClock

    let session: FileSession
    private var watches: [SessionID: DeathWatch] = [:]
    private var buffer = MessageBuffer()
    private var dirtyNames: Set<LockName> = []
    private var dirtyPlaces: Set<OwnerID> = []
    private var retryDelay = Duration.zero
    private var hasRest = false
    private var housekeeping: Housekeeping
    /// When to close unneeded watches; `nil` without such watches.
    private var nextClosing: Clock.Instant?

    private static let retryDelays = Duration.milliseconds(1)...Duration.milliseconds(20)
    private static let retryDelayAfterError = Duration.seconds(1)

    init(_ session: FileSession) {
        self.session = session
        housekeeping = Housekeeping(session, at: Clock.now)
    }

    /// Runs until the session ends.
    mutating func run() {
        while !session.thread.isStopping {
            updateWatches()
            probe()
            retryDelay = max(work(), recheck())
            sleep()
            let now = Clock.now
            housekeeping.run(at: now)
            closeUnneededWatches(at: now)
        }
        housekeeping.end()
    }
}

// MARK: - Watching

extension SessionLoop {
    /// Begins to watch new sessions, and probes those that are watched for one more name.
    private mutating func updateWatches() {
        for id in session.registry.takeNewlyWatched() {
            // The session may have died already, and been handled only for its other names.
            watches[id] == nil ? watch(id) : (watches[id]?.nextProbe = Clock.now)
        }
    }

    private mutating func watch(_ id: SessionID) {
        let pipe = session.configuration.kernelReportsHangUp ? try? session.peers.watch(id) : nil
        watches[id] = DeathWatch(pipe, at: Clock.now)
        if pipe != nil { session.registry.arm(id) }
        // The session may have ended before its pipe was opened here.
        if !session.peers.isAlive(id) { session.registry.suspect(id) }
    }

    /// Closes the pipes of sessions that no longer need a watch, after a delay.
    private mutating func closeUnneededWatches(at now: Clock.Instant) {
        if nextClosing == nil, session.registry.hasUnneededWatches { nextClosing = now.advanced(by: DeathWatch.linger) }
        guard let due = nextClosing, due <= now else { return }
        nextClosing = nil
        for id in session.registry.disarmUnneeded(of: watches.keys) { watches[id] = nil }
    }

    private mutating func probe() {
        let now = Clock.now
        for (id, watch) in watches {
            guard let due = watch.nextProbe, due <= now else { continue }
            if session.peers.isAlive(id) {
                watches[id]?.provedAlive(at: now)
            } else {
                watches[id]?.end()
                session.registry.disarm(id)
                session.registry.suspect(id)
            }
        }
    }
}

// MARK: - Working

extension SessionLoop {
    /// Does the work that tasks have left, for each name up to a limit.
    ///
    /// - Returns: When to continue with the rest.
    private mutating func work() -> Duration {
        var rest: [LockName: WorkQueue.Batch] = [:]
        var isStuck = false
        for (name, batch) in session.workQueue.take() {
            let left = session.perform(batch, at: name, now: Clock.now)
            guard !left.isEmpty else { continue }
            rest[name] = left
            if left.count == batch.count { isStuck = true }
        }
        session.workQueue.finish(rest)
        hasRest = !rest.isEmpty
        guard hasRest else { return .zero }
        return isStuck ? nextDelay : Self.retryDelays.lowerBound
    }

    /// Reads the files that may have changed.
    ///
    /// - Returns: When to repeat the reads that failed.
    private mutating func recheck() -> Duration {
        let (names, places) = session.registry.takeDirty()
        var delay = Duration.zero
        let isLeft = { [nextDelay] (isDone: Bool?) in
            if isDone != true { delay = max(delay, isDone == nil ? Self.retryDelayAfterError : nextDelay) }
            return isDone != true
        }
        dirtyNames = dirtyNames.union(names).filter { isLeft(try? session.recheck($0)) }
        dirtyPlaces = dirtyPlaces.union(places).filter { isLeft(try? session.recheck(place: $0)) }
        return delay
    }

    private var nextDelay: Duration {
        min(max(retryDelay * 2, Self.retryDelays.lowerBound), Self.retryDelays.upperBound)
    }
}

// MARK: - Sleeping

extension SessionLoop {
    private mutating func sleep() {
        // The descriptors stay open, since only this thread closes them.
        var polled = [session.files.withPipe { pollfd(fd: $0, events: Int16(POLLIN), revents: 0) }]
        let places = housekeeping.places?.withNumber { $0 } ?? -1
        polled.append(pollfd(fd: places, events: Int16(POLLIN), revents: 0))
        let mounts = housekeeping.places?.withMounts { $0 } ?? -1
        polled.append(pollfd(fd: mounts, events: Int16(POLLPRI), revents: 0))
        polled.append(pollfd(fd: session.changes.descriptor, events: Int16(POLLIN), revents: 0))
        let watched = watches.filter { $0.value.pipe != nil }.map(\.key)
        for id in watched {
            polled.append(pollfd(fd: watches[id]?.pipe?.withNumber { $0 } ?? -1, events: 0, revents: 0))
        }
        guard poll(&polled, nfds_t(polled.count), timeout()) > 0 else { return }
        let now = Clock.now
        for (id, result) in zip(watched, polled.dropFirst(4)) where result.revents != 0 {
            session.registry.disarm(id)
            watches[id]?.hungUp(at: now)
        }
        if polled[1].revents != 0 { housekeeping.checkPlaces() }
        if polled[2].revents != 0 { housekeeping.checkMounts() }
        if polled[3].revents != 0 { session.reportChanges() }
        if polled[0].revents != 0 { session.receiveMessages(&buffer) }
    }

    /// How long to sleep at most, in milliseconds; -1 for ever.
    private func timeout() -> Int32 {
        let now = Clock.now
        var instants = watches.values.compactMap(\.nextProbe)
        if hasRest || !dirtyNames.isEmpty || !dirtyPlaces.isEmpty { instants.append(now.advanced(by: retryDelay)) }
        if let nextClosing { instants.append(nextClosing) }
        instants.append(housekeeping.next)
        guard let next = instants.min() else { return -1 }
        let milliseconds = (now.duration(to: next).seconds * 1_000).rounded(.up)
        return Int32(min(max(milliseconds, 0), 3_600_000))
    }
}
