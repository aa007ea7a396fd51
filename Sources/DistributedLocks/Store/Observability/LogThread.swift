import DequeModule
import Logging
import Synchronization
import SystemCLibrary

/// Calls log handlers on a thread of its own, so that one that blocks stops no timer and no event loop.
///
/// The thread starts with the first message. Messages keep their order, and the task-local values of their sender.
package final class LogThread: Sendable {
    private enum Entry {
        case message(DeferredCall)
        /// Stands where the first dropped message would have stood.
        case dropReport(any LogHandler)
    }

    private struct State {
        var thread = AlarmThread(name: "LockLog", prefersTimerfd: false)
        var entries = Deque<Entry>()
        /// The messages that have been dropped since the last report.
        var dropped = 0
        /// Opens when all entries have been written; `nil` if they are.
        var drained: Latch<Void>?
    }

    package static let shared: LogThread = {
        atexit { LogThread.shared.flush() }
        return LogThread(capacity: 4_096)
    }()

    private static let flushTimeout = Duration.seconds(1)

    private let capacity: Int
    private let forks = Forks.count
    private let state = Mutex(State())

    /// - Parameter capacity: How many messages may wait. The last quarter is reserved for warnings.
    init(capacity: Int) {
        self.capacity = capacity
    }

    /// Opens when no message is left; `nil` if none is now.
    var drained: Latch<Void>? {
        // A forked child that exits has no thread to wait for, and may have inherited a locked mutex.
        guard forks == Forks.count else { return nil }
        return state.withLock { $0.drained }
    }

    /// Passes an event to a handler soon, or drops it if too many wait. Without a thread, it calls the handler itself.
    func log(_ event: LogEvent, to handler: any LogHandler) {
        let hasThread = state.withLock { state in
            guard state.thread.start({ self.writeEntries() }) else { return false }
            enqueue(event, for: handler, &state)
            return true
        }
        if !hasThread { handler.log(event: event) }
    }

    /// Blocks until no message is left, for at most a second.
    package func flush() {
        guard let drained else { return }
        let deadline = ContinuousClock.now + Self.flushTimeout
        while drained.current == nil, ContinuousClock.now < deadline { usleep(1_000) }
    }

    private func enqueue(_ event: LogEvent, for handler: any LogHandler, _ state: inout State) {
        let limit = event.level >= .warning ? capacity : capacity * 3 / 4
        guard state.entries.count < limit else {
            if state.dropped == 0 { state.entries.append(.dropReport(handler)) }
            state.dropped += 1
            return
        }
        state.entries.append(.message(DeferredCall { handler.log(event: event) }))
        guard state.drained == nil else { return }
        state.drained = Latch()
        state.thread.wakeNow()
    }

    private func writeEntries() {
        while let entry = nextEntry() {
            switch entry {
            case .message(let call):
                call.run()
            case .dropReport(let handler):
                reportDrops(to: handler)
            }
        }
    }

    private func nextEntry() -> Entry? {
        var drained: Latch<Void>?
        let entry = state.withLock { state in
            if state.entries.isEmpty { drained = state.drained.take() }
            return state.entries.popFirst()
        }
        drained?.open(())
        return entry
    }

    private func reportDrops(to handler: any LogHandler) {
        let count = state.withLock { exchange(&$0.dropped, with: 0) }
        let logger = Logger(label: "") { _ in handler }
        logger.warning(
            "Log messages were dropped, since a log handler was too slow",
            metadata: ["lock.count": "\(count)"]
        )
    }
}
