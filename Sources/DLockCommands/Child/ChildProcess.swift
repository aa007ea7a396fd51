import CDLockChild
import DistributedLocks
import Synchronization
import SystemCLibrary

/// A launched child in a process group of its own, together with the guard that ends it if this process dies.
final class ChildProcess: Sendable {
    private struct State {
        var handle: dlock_child
        var isReaped = false
        var isDismissed = false
        /// The signal that was sent to the command alone.
        var notice: Int32?
    }

    /// The number of the child and of its process group.
    let identifier: Int32
    private let state: Mutex<State>

    private init(handle: dlock_child) {
        identifier = handle.pid
        state = Mutex(State(handle: handle))
    }

    /// Starts `command`.
    ///
    /// - Parameters:
    ///   - command: The command and its arguments.
    ///   - environment: All environment variables of the child.
    ///   - terminal: The controlling terminal, if the child is to become its foreground process group.
    ///   - deadlines: When the guard ends the child, until it gets another time; `nil` if never.
    ///   - lockReturn: How the guard gives the lock back if this process dies; `nil` if the end of this process does
    ///     that.
    ///   - onEvent: Called on a thread of its own for every change of the child's state, the last of which is its end.
    /// - Returns: The child, which executes the command by now.
    /// - Throws: ``ChildLaunchError`` if the command cannot be executed; then no process remains.
    static func launch(
        _ command: [ByteString],
        environment: ChildEnvironment,
        terminal: Terminal?,
        deadlines: GuardDeadlines? = nil,
        lockReturn: LockReturn? = nil,
        onEvent: @escaping @Sendable (ChildEvent) -> Void
    ) async throws(ChildLaunchError) -> ChildProcess {
        let result: Result<ChildProcess, ChildLaunchError> = await withCheckedContinuation { continuation in
            // The thread that has launched it stays to watch.
            let error = BlockingThread.start {
                let result = spawn(
                    command,
                    environment: environment,
                    terminal: terminal,
                    deadlines: deadlines,
                    lockReturn: lockReturn
                )
                continuation.resume(returning: result)
                if case .success(let child) = result {
                    child.watch(onEvent)
                }
            }
            if error != 0 {
                continuation.resume(returning: .failure(.thread(errno: error)))
            }
        }
        return try result.get()
    }

    /// Sends a signal to the processes that remain in the child's process group; `SIGKILL` to all that belongs to the
    /// command.
    func send(_ signal: Int32) {
        whileGuarded { dlock_child_signal(&$0.handle, $0.isReaped, signal) }
    }

    /// Says that `SIGKILL` will follow the next `SIGTERM`, so that orphans in other groups get that in time.
    func expectKill() {
        whileGuarded { dlock_child_expect_kill(&$0.handle) }
    }

    /// Asks the processes that remain in the child's process group to end.
    func askGroup() {
        whileGuarded { dlock_child_ask_group(&$0.handle) }
    }

    /// Sends a signal to the command alone, unless it has been reaped.
    func sendToCommand(_ signal: Int32) {
        state.withLock { state in
            guard !state.isReaped else { return }
            if kill(identifier, signal) == 0 { state.notice = signal }
        }
    }

    /// Whether ``sendToCommand(_:)`` has sent a signal, and the command has not ended without taking it.
    var wasNotified: Bool { state.withLock { $0.notice != nil } }

    /// Whether the command runs, and has no handler for a signal that is due, or keeps it blocked as `runuser` does.
    func disregards(_ signal: Int32) -> Bool {
        state.withLock { state in
            guard !state.isReaped, handles(signal) != true else { return false }
            return state.notice == nil || dlock_process_has_pending(identifier, signal)
        }
    }

    /// Whether the command handles a signal, whose default effect may be to end it; `nil` if that is not known.
    func handles(_ signal: Int32) -> Bool? {
        switch dlock_process_handles(identifier, signal) {
        case dlock_answer_yes: true
        case dlock_answer_no: false
        default: nil
        }
    }

    /// Finds out what belongs to the command, which may be about to end.
    func look() {
        whileGuarded { dlock_child_look(&$0.handle) }
    }

    /// Finds out what a command has left behind that was killed, in groups of its own.
    ///
    /// - Parameter mark: A text that is in the environment of the command, and of no process but its descendants.
    func lookForOrphans(marked mark: String) {
        whileGuarded { dlock_child_look_for_orphans(&$0.handle, mark) }
    }

    /// Whether the guard has got a signal, which has no effect on it; `false` also if that is not known.
    func guardHasGot(_ signal: Int32) -> Bool {
        state.withLock { state in !state.isDismissed && dlock_guard_has_got(&state.handle, signal) }
    }

    /// Tells the guard when to end the group if this process, being stopped, does not.
    ///
    /// - Parameter deadlines: When; `nil` if never.
    func setDeadlines(_ deadlines: GuardDeadlines?) {
        whileGuarded {
            dlock_child_set_deadlines(&$0.handle, deadlines.terminateNanoseconds, deadlines.killNanoseconds)
        }
    }

    /// Reaps the child, whose end has been reported. The processes that remain in its group keep the number of the
    /// group reserved.
    func reap() {
        state.withLock { state in
            guard !state.isReaped else { return }
            if let notice = state.notice, dlock_process_has_pending(identifier, notice) { state.notice = nil }
            dlock_child_reap(&state.handle)
            state.isReaped = true
        }
    }

    /// Waits, without a limit, until nothing that belongs to the command of the reaped child can still run.
    func waitForGroup() async {
        let handle = state.withLock { $0.handle }
        await BlockingThread.perform { withUnsafePointer(to: handle) { dlock_child_await_end($0) } }
    }

    /// Dismisses the guard of the reaped child.
    func dismissGuard() {
        whileGuarded { state in
            state.isDismissed = true
            dlock_child_dismiss(&state.handle)
        }
    }

    /// Uses the guard, unless it has been dismissed.
    private func whileGuarded(_ body: (inout State) -> Void) {
        state.withLock { state in
            if !state.isDismissed { body(&state) }
        }
    }

    private static func spawn(
        _ command: [ByteString],
        environment: ChildEnvironment,
        terminal: Terminal?,
        deadlines: GuardDeadlines?,
        lockReturn: LockReturn?
    ) -> Result<ChildProcess, ChildLaunchError> {
        let name = command.first ?? ""
        let search = ExecutableSearch.candidates(for: name, path: environment["PATH"])
        var child = dlock_child()
        var step = dlock_launch_step_prepare
        let error = withCStringArrays(
            [search, command, environment.entries, lockReturn?.arguments ?? [], lockReturn?.environment.entries ?? []]
        ) { arrays in
            var plan = dlock_child_plan(
                candidates: arrays[0],
                arguments: arrays[1],
                environment: arrays[2],
                terminal: terminal?.descriptor ?? -1,
                terminate_at: deadlines.terminateNanoseconds,
                kill_at: deadlines.killNanoseconds,
                return_arguments: lockReturn == nil ? nil : arrays[3],
                return_environment: arrays[4]
            )
            return dlock_child_launch(&plan, &child, &step)
        }
        guard error != 0 else { return .success(ChildProcess(handle: child)) }
        guard step == dlock_launch_step_execute else { return .failure(.system(errno: error)) }
        guard error == ENOENT else { return .failure(.notExecutable(command: name.text, errno: error)) }
        guard let interpreter = MissingInterpreter(candidates: search) else {
            return .failure(.notFound(command: name.text))
        }
        return .failure(.noInterpreter(command: name.text, interpreter))
    }

    /// Whether the kernel wakes a waiting parent when its stopped child continues.
    private static var continuingWakesParent: Bool {
        #if canImport(Darwin)
            false
        #else
            true
        #endif
    }

    /// Reports the changes of the child's state until it has ended.
    private func watch(_ onEvent: (ChildEvent) -> Void) {
        var isStopped = false
        while true {
            var change = dlock_change_exited
            var value: Int32 = 0
            let polls = isStopped && !Self.continuingWakesParent
            guard dlock_child_wait(identifier, polls, &change, &value) == 0 else {
                // Another part of this process has reaped the child, and its exit code is lost.
                return onEvent(.ended(.exited(EX_OSERR)))
            }
            isStopped = change == dlock_change_stopped
            switch change {
            case dlock_change_stopped: onEvent(.stopped(value))
            case dlock_change_continued: onEvent(.continued)
            case dlock_change_signalled: return onEvent(.ended(.signalled(value)))
            default: return onEvent(.ended(.exited(value)))
            }
        }
    }
}
