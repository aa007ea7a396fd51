import CDLockChild
import DistributedLocks
import Synchronization
import SystemCLibrary

/// Phase 2 of a ``Keeper``, the background process that holds the lock of `dlock hold --fd N` for a shell script: the
/// lock is held, and the script works under it.
///
/// The work is the processes that share the script's descriptor N, and their descendants. Throughout this phase a guard
/// process exists, which ends the work if the keeper dies, or is stopped past the deadlines for TERM and KILL.
/// ``finish()`` dismisses the guard, and leads to phase 3.
final class HeldWork: GuardedWork {
    /// Phase 3 of a ``Keeper``: the work has ended, and a `dlock release --fd` may be waiting for the result.
    struct Ended {
        fileprivate let keeper: dlock_keeper

        /// Lets a waiting `dlock release --fd` return. Call it after the lock has been released.
        func answerRelease(wasLost: Bool) { dlock_keeper_answer(keeper, !wasLost) }
    }

    private enum Event {
        case ordered(ChildOrder)
        /// The last copy of the descriptor was closed, or the script has run `dlock release --fd`.
        case closed
    }

    private let keeper: dlock_keeper
    /// Other threads may still call in after ``finish()``, which unmaps the memory that is shared with the guard.
    private let hasGuard = Mutex(true)
    private let events = AsyncStream.makeStream(of: Event.self)

    /// Detaches this process from the script, starts the guard, and begins to watch the descriptor.
    ///
    /// `lockReturn` is the command with which the guard releases the lock if the keeper dies.
    init(_ prepared: PreparedHold, lockReturn: LockReturn?) throws {
        let keeper = prepared.keeper
        self.keeper = keeper
        let error = withCStringArrays([lockReturn?.arguments ?? [], lockReturn?.environment.entries ?? []]) { arrays in
            dlock_keeper_begin(keeper, lockReturn == nil ? nil : arrays[0], arrays[1])
        }
        if error == EBUSY { throw HoldError.inUse(descriptor: prepared.descriptor) }
        guard error == 0 else { throw ChildLaunchError.system(errno: error) }
        let threadError = BlockingThread.start { [mailbox = events.continuation] in
            dlock_keeper_await_close(keeper)
            mailbox.yield(.closed)
        }
        guard threadError == 0 else {
            _ = finish()
            throw ChildLaunchError.thread(errno: threadError)
        }
        if dlock_error_stream_keeps_reader_waiting() { closeErrorsWithScript() }
    }

    /// Closes standard error in the keeper and the guard when the script exits.
    ///
    /// The script's caller may wait for the end of that stream, while a background job keeps the lock.
    private func closeErrorsWithScript() {
        @Sendable func closeErrors() {
            hasGuard.withLock { hasGuard in
                dlock_error_stream_drop()
                if hasGuard { dlock_keeper_report_script_exit(keeper) }
            }
        }
        let threadError = BlockingThread.start { [keeper] in
            dlock_keeper_await_script(keeper)
            closeErrors()
        }
        if threadError != 0 { closeErrors() }
    }

    func setDeadlines(_ deadlines: GuardDeadlines?) {
        hasGuard.withLock { hasGuard in
            guard hasGuard else { return }
            dlock_keeper_set_deadlines(keeper, deadlines.terminateNanoseconds, deadlines.killNanoseconds)
        }
    }

    /// Returns when the work has ended, and sends it the signals that are ordered until then.
    ///
    /// - Parameters:
    ///   - orders: The orders to terminate and to kill the work, which follow a loss.
    ///   - beforeTerminating: Called at most once, just before TERM is sent.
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
                dlock_keeper_terminate_work(keeper)
            case .ordered(.kill): dlock_keeper_kill_work(keeper)
            case .ordered, .closed: break
            }
            // The first event starts the wait for the work. The loop goes on, since a kill may still be ordered.
            if isEnding { continue }
            isEnding = true
            Task { [keeper] in
                await BlockingThread.perform { dlock_keeper_await_work(keeper) }
                mailbox.finish()
            }
        }
    }

    /// Dismisses the guard. Call it once, when no work runs under the lock.
    func finish() -> Ended {
        hasGuard.withLock { $0 = false }
        dlock_keeper_dismiss_guard(keeper)
        return Ended(keeper: keeper)
    }
}
