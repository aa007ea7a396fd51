import CDLockChild
import DistributedLocks
import Synchronization
import SystemCLibrary

/// The processes that share the descriptor of a hold, together with the guard that ends them if the keeper dies.
final class HeldWork: GuardedWork {
    private enum Event {
        case ordered(ChildOrder)
        /// The descriptor is closed, or released.
        case closed
    }

    private let hasGuard = Mutex(true)
    private let events = AsyncStream.makeStream(of: Event.self)

    /// Detaches this process from the script, and starts the guard.
    init(_ handle: HoldHandle, lockReturn: LockReturn?) throws {
        let error = withCStringArrays([lockReturn?.arguments ?? [], lockReturn?.environment.entries ?? []]) { arrays in
            dlock_keeper_begin(lockReturn == nil ? nil : arrays[0], arrays[1])
        }
        if error == EBUSY { throw HoldError.inUse(descriptor: handle.descriptor) }
        guard error == 0 else { throw ChildLaunchError.system(errno: error) }
        let threadError = BlockingThread.start { [mailbox = events.continuation] in
            dlock_keeper_await_close()
            mailbox.yield(.closed)
        }
        guard threadError == 0 else {
            finish()
            throw ChildLaunchError.thread(errno: threadError)
        }
        if dlock_keeper_keeps_reader_waiting() { closeErrorsWithScript() }
    }

    /// The caller of a script may wait for the end of its standard error, while a background job keeps the lock.
    private func closeErrorsWithScript() {
        @Sendable func closeErrors() {
            hasGuard.withLock { dlock_keeper_drop_errors($0) }
        }
        let threadError = BlockingThread.start {
            dlock_keeper_await_script()
            closeErrors()
        }
        if threadError != 0 { closeErrors() }
    }

    func setDeadlines(_ deadlines: GuardDeadlines?) {
        hasGuard.withLock { hasGuard in
            if hasGuard { dlock_keeper_set_deadlines(deadlines.terminateNanoseconds, deadlines.killNanoseconds) }
        }
    }

    /// Carries out orders until the work has ended.
    ///
    /// - Parameters:
    ///   - orders: The orders to terminate and to kill.
    ///   - beforeTerminating: Called once at most.
    func supervise(orders: AsyncStream<ChildOrder>, beforeTerminating: () -> Void) async {
        let mailbox = events.continuation
        let relay = Task {
            for await order in orders { mailbox.yield(.ordered(order)) }
        }
        defer { relay.cancel() }
        var isEnding = false
        for await event in events.stream {
            switch event {
            case .ordered(.terminate):
                beforeTerminating()
                dlock_keeper_terminate_work()
            case .ordered(.kill): dlock_keeper_kill_work()
            case .ordered, .closed: break
            }
            if isEnding { continue }
            isEnding = true
            Task {
                await BlockingThread.perform { dlock_keeper_await_work() }
                mailbox.finish()
            }
        }
    }

    /// Dismisses the guard. Call it once.
    func finish() {
        hasGuard.withLock { $0 = false }
        dlock_keeper_dismiss_guard()
    }

    /// Lets a waiting `dlock release --fd` return.
    func answerRelease(wasLost: Bool) { dlock_keeper_answer(!wasLost) }
}
