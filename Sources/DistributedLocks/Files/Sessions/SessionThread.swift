import Synchronization
import SystemCLibrary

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
        var attributes = pthread_attr_t()
        pthread_attr_init(&attributes)
        defer { pthread_attr_destroy(&attributes) }
        pthread_attr_setdetachstate(&attributes, Int32(PTHREAD_CREATE_DETACHED))
        let reference = Unmanaged.passRetained(session)
        let result = Self.create(&attributes, reference.toOpaque())
        guard result != 0 else { return }
        reference.release()
        phase.withLock { $0 = .notStarted }
        throw LockError(PlatformErrno(code: result), trying: "start a thread for", store: label)
    }

    private static func create(_ attributes: inout pthread_attr_t, _ session: UnsafeMutableRawPointer) -> Int32 {
        #if canImport(Darwin) || canImport(Musl)
            var thread: pthread_t?
        #else
            var thread = pthread_t()
        #endif
        return pthread_create(&thread, &attributes, { SessionThread.main($0) }, session)
    }

    /// Runs the loop until the session ends, and releases the session.
    @inline(never)
    private static func runLoop(of session: consuming FileSession) -> SessionThread {
        let thread = session.thread
        var loop = SessionLoop(session)
        loop.run()
        return thread
    }

    private static func main(_ argument: UnsafeMutableRawPointer?) -> UnsafeMutableRawPointer? {
        guard let argument else { return nil }
        // Signals are for the program's own threads.
        var signals = sigset_t()
        sigfillset(&signals)
        pthread_sigmask(SIG_SETMASK, &signals, nil)
        #if canImport(Darwin)
            pthread_setname_np(name)
        #else
            // Not `pthread_setname_np`, which the C library's module does not export to Swift.
            try? Descriptor.open("/proc/thread-self/comm", O_WRONLY).write(Array(name.utf8))
        #endif
        let thread = runLoop(of: Unmanaged<FileSession>.fromOpaque(argument).takeRetainedValue())
        // Last, so that the session's files are closed when ``SessionThread/join()`` returns.
        thread.hasEnded.open(())
        return nil
    }
}
