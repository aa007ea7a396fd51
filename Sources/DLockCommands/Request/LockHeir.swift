import CDLockChild
import Synchronization

/// Has the locks that are held while others are awaited given back if this process dies: there is no command yet, and
/// so no guard.
final class LockHeir: Sendable {
    private let process = Mutex<dlock_heir?>(nil)

    /// Starts a process that gives locks back, in the place of the one before.
    ///
    /// If the system has no process left, the locks last until their leases end.
    ///
    /// - Parameter lockReturn: How it does that.
    func appoint(_ lockReturn: LockReturn) {
        var heir = dlock_heir()
        let error = withCStringArrays([lockReturn.arguments, lockReturn.environment.entries]) { arrays in
            dlock_heir_start(arrays[0], arrays[1], &heir)
        }
        guard error == 0 else { return }
        replace(with: heir)
    }

    /// Ends that process: the locks have been given back, or the command has a guard.
    func dismiss() { replace(with: nil) }

    private func replace(with heir: dlock_heir?) {
        let former = process.withLock { process in
            defer { process = heir }
            return process
        }
        if let former { withUnsafePointer(to: former) { dlock_heir_dismiss($0) } }
    }
}
