import CDLockChild
import Synchronization

/// Manages the heir: a helper process that releases this process's locks if this process dies, so that others need not
/// wait for the leases to expire. There is at most one heir at a time.
///
/// While a command runs, its watchdog process, the guard, does that. The heir covers the times without a guard: when
/// some locks are held while others are awaited, and when this process waits for the store after the command.
final class LockHeir: Sendable {
    private let process = Mutex<dlock_heir?>(nil)

    /// Starts an heir, which replaces the previous one.
    ///
    /// If the system has no process left, the locks last until their leases end.
    ///
    /// - Parameter lockReturn: The `dlock release` command that the heir executes.
    func appoint(_ lockReturn: LockReturn) {
        var heir = dlock_heir()
        let error = withCStringArrays([lockReturn.arguments, lockReturn.environment.entries]) { arrays in
            dlock_heir_start(arrays[0], arrays[1], &heir)
        }
        guard error == 0 else { return }
        replace(with: heir)
    }

    /// Ends the heir. Call it when the locks are released or detached, or when the work has a guard.
    func dismiss() { replace(with: nil) }

    private func replace(with heir: dlock_heir?) {
        let former = process.withLock { process in
            defer { process = heir }
            return process
        }
        if let former { withUnsafePointer(to: former) { dlock_heir_dismiss($0) } }
    }
}
