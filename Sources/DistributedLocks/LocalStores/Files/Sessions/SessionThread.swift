import Synchronization

/// Starts and ends the one thread of a session.
///
/// The session has a thread of its own, since waiting for pipes blocks, and tasks must not block the threads that they
/// share.
final class SessionThread: Sendable {
    private enum Phase: Equatable {
        case notStarted
        /// Runs; `wasUsed` if a task has used the session since the last beat.
        case running(wasUsed: Bool)
        /// Runs, but has no periodic work, and sleeps until it is woken or an event arrives.
        case parked
        case stopping
    }

    /// The name of the thread in lists of threads.
    private static let name = "FileStore"

    private let phase = Mutex(Phase.notStarted)
    private let hasEnded = Latch<Void>()
    private let label: String

    init(label: String) {
        self.label = label
    }

    /// Makes sure that the thread runs. Called before and after the session gets a claim.
    func ensureRunning(for session: FileSession) throws(LockError) {
        let before = phase.withLock { phase in
            defer { if phase != .stopping { phase = .running(wasUsed: true) } }
            return phase
        }
        if before == .notStarted { try start(session) }
        if before == .parked { session.wakeThread() }
    }

    /// Has the thread end soon; wake it afterwards.
    func stop() {
        if phase.withLock({ exchange(&$0, with: .stopping) }) == .notStarted { hasEnded.open(()) }
    }

    /// Suspends until the thread has ended.
    func join() async {
        _ = await hasEnded.value(for: hasEnded.enter())
    }

    /// Whether the thread has to end; asked by the thread itself.
    var isStopping: Bool { phase.withLock { $0 == .stopping } }

    /// Whether a task has used the session since the last beat.
    var isUsed: Bool { phase.withLock { if case .running = $0 { true } else { false } } }

    /// Whether the thread may stop beating; asked by the thread itself, once for each beat.
    ///
    /// - Parameter isSettled: Whether it has no periodic work.
    /// - Returns: Whether it stops.
    func parks(ifSettled isSettled: Bool) -> Bool {
        phase.withLock { phase in
            guard case .running(let wasUsed) = phase else { return false }
            phase = wasUsed || !isSettled ? .running(wasUsed: false) : .parked
            return !wasUsed && isSettled
        }
    }

    private func start(_ session: FileSession) throws(LockError) {
        // The closure must not keep the session alive.
        let reference = Unmanaged.passRetained(session)
        let result = BlockingThread.start(name: Self.name) { [hasEnded] in
            Self.runLoop(of: reference.takeRetainedValue())
            // Last, so that the session's files are closed when ``SessionThread/join()`` returns.
            hasEnded.open(())
        }
        guard result != 0 else { return }
        reference.release()
        phase.withLock { $0 = .notStarted }
        throw LockError(PlatformErrno(code: result), trying: "start a thread for", store: label)
    }

    /// Runs the loop until the session ends, and releases the session.
    @inline(never)
    private static func runLoop(of session: consuming FileSession) {
        var loop = SessionLoop(session)
        loop.run()
    }
}
