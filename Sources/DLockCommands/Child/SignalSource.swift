import CDLockChild
import DistributedLocks
import Synchronization
import SystemCLibrary

/// The signals this process receives, for one consumer at a time.
///
/// A signal stays in the source until a consumer takes it with ``next()`` or ``poll()``, so consumers can take turns
/// without losing a signal. As in the kernel, a signal that is already waiting is not queued a second time.
final class SignalSource: Sendable {
    private struct State {
        var isStarted = false
        /// Received signals in order, without repetitions.
        var pending: [Int32] = []
        var consumer: CheckedContinuation<Int32?, Never>?
        var onArrival: (@Sendable () -> Void)?
        var stopRequest: (continuation: CheckedContinuation<Bool, Never>, withGroup: Bool)?
        var wasAskedToEnd = false
        var outlivesHangUp = false
    }

    private let state = Mutex(State())

    /// Whether this process was asked to end, also if a consumer has taken the signal. `SIGHUP` does not count: many
    /// programs read their configuration again then.
    var hasBeenAskedToEnd: Bool { state.withLock { $0.wasAskedToEnd } }

    /// Whether `SIGHUP` ends no wait (``interrupting(_:)``): without a terminal it asks programs to read their
    /// configuration again, and one that waits has none.
    var outlivesHangUp: Bool {
        get { state.withLock { $0.outlivesHangUp } }
        set { state.withLock { $0.outlivesHangUp = newValue } }
    }

    /// Adds a signal, which goes to the waiting consumer or waits for one.
    func deliver(_ signal: Int32) {
        let notify: (@Sendable () -> Void)? = state.withLock { state in
            if Self.isEnding(signal), signal != SIGHUP { state.wasAskedToEnd = true }
            if let consumer = state.consumer.take() {
                return { consumer.resume(returning: signal) }
            }
            if !state.pending.contains(signal) {
                state.pending.append(signal)
            }
            return state.onArrival
        }
        notify?()
    }

    /// Takes the oldest signal.
    ///
    /// - Returns: The number of the signal; `nil` if none is waiting.
    func poll() -> Int32? {
        state.withLock { state in state.pending.isEmpty ? nil : state.pending.removeFirst() }
    }

    /// Waits for a signal and takes it; only one task at a time may wait.
    ///
    /// - Returns: The number of the signal; `nil` if the task is cancelled, in which case no signal is taken.
    func next() async -> Int32? {
        await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let result: Int32?? = state.withLock { state in
                    if Task.isCancelled { return .some(nil) }
                    if !state.pending.isEmpty { return state.pending.removeFirst() }
                    precondition(state.consumer == nil, "only one task at a time may wait for signals")
                    state.consumer = continuation
                    return nil
                }
                if let result {
                    continuation.resume(returning: result)
                }
            }
        } onCancel: {
            state.withLock { $0.consumer.take() }?.resume(returning: nil)
        }
    }

    /// Sets the handler to call when a signal waits to be polled.
    ///
    /// - Parameter handler: Called on any thread, and at once if a signal is waiting; `nil` for no handler.
    func onArrival(_ handler: (@Sendable () -> Void)?) {
        let isPending = state.withLock { state in
            state.onArrival = handler
            return !state.pending.isEmpty
        }
        if isPending {
            handler?()
        }
    }

    /// Stops this process, as the terminal would with Ctrl-Z, and waits until it is resumed.
    ///
    /// - Parameter withGroup: Whether the other processes of its group are stopped as well. Not if this process was
    ///   asked to stop: the terminal has asked each of them, and another sender has meant this one.
    /// - Returns: `false` if the process has not been stopped: because its group is orphaned, so that no shell would
    ///   ever resume it, because `SIGTSTP` was ignored when it started, or because the source is not started.
    func stopSelf(withGroup: Bool = false) async -> Bool {
        await withCheckedContinuation { continuation in
            let canStop = state.withLock { state in
                let canStop = state.isStarted && state.stopRequest == nil && !dlock_signal_was_ignored(SIGTSTP)
                if canStop {
                    state.stopRequest = (continuation, withGroup)
                }
                return canStop
            }
            if canStop {
                dlock_signal_wake()
            } else {
                continuation.resume(returning: false)
            }
        }
    }
}

// MARK: - Process

extension SignalSource {
    /// The error of ``blockAll()``, as an `errno` value; 0 for none.
    private static let preparation = Mutex<Int32>(0)

    /// The signals that are received: those that were not ignored when the process started.
    private static var received: [Int32] {
        let ignorable = [SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGTSTP, SIGWINCH]
        return ignorable.filter { !dlock_signal_was_ignored($0) } + [SIGCONT]
    }

    /// Blocks the signals in the calling thread, and so in all threads it starts, until a source receives them.
    ///
    /// Call it before anything else in the process. It also prepares the process: it records which signals are ignored,
    /// which the child will ignore too, but otherwise not `SIGPIPE` and `SIGTTOU`, which are ignored from now on; and
    /// it sees to it that no descriptor opened later becomes a standard stream.
    static func blockAll() {
        // Not while the mutex is locked: as pid 1 it returns in another process.
        let error = dlock_process_prepare()
        preparation.withLock { $0 = error }
        for signal in received {
            dlock_signal_watch(signal)
        }
    }

    /// Throws the error of ``blockAll()``.
    static func checkPreparation() throws(ChildLaunchError) {
        let error = preparation.withLock(\.self)
        guard error == 0 else { throw .system(errno: error) }
    }

    /// Dies of a signal, as the child did, but without a core dump.
    ///
    /// - Parameter signal: The number of a signal whose default action is to end the process.
    static func reraise(_ signal: Int32) {
        LogThread.shared.flush()
        dlock_signal_reraise(signal)
    }

    /// The source of the signals of this process, which it receives on a thread that lives as long as the process.
    ///
    /// To be called once, and only after ``blockAll()``. Other sources have only the signals that they are delivered.
    ///
    /// - Throws: ``ChildLaunchError`` if the system has no free thread or descriptor.
    static func started() throws(ChildLaunchError) -> SignalSource {
        try checkPreparation()
        let source = SignalSource()
        let error = BlockingThread.start { source.receive() }
        guard error == 0 else { throw .thread(errno: error) }
        source.state.withLock { $0.isStarted = true }
        return source
    }

    private func receive() {
        for signal in Self.received {
            dlock_signal_unblock(signal)
        }
        while true {
            let signal = dlock_signal_receive()
            if signal > 0 {
                deliver(signal)
            } else if signal < 0 {
                return
            }
            if let request = state.withLock({ $0.stopRequest.take() }) {
                request.continuation.resume(returning: dlock_process_stop(request.withGroup))
            }
        }
    }
}
