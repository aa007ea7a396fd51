import CDLockChild
import DistributedLocks
import SystemCLibrary

/// The "owner": the process for which `dlock serve` holds locks, and which sends its requests to standard input.
///
/// The locks have to last until the owner closes that input or dies. Both are watched, since a child of the owner can
/// keep the input open after the owner's death.
struct ServeOwner: Sendable {
    private static let readSize = 16_384
    /// Bounds ``readRest(_:)``, since a fork of a dead owner could write for ever. A pipe or socket usually holds less.
    private static let restBytes = 8 << 20

    private let process: dlock_owner

    /// Watches the process with this pid, or the parent if `processID` is `nil`.
    init(processID: Int32?) throws(LockError) {
        if let processID, processID < 1 || (kill(processID, 0) != 0 && errno == ESRCH) {
            throw .invalid("--owner: there is no process \(processID) in the process namespace of dlock")
        }
        process = dlock_owner_watch(processID ?? getppid())
    }

    /// `nil` if the owner is a parent outside this pid namespace, for which getppid(2) returns 0. Then only the input
    /// is watched.
    var processID: Int32? { process.pid > 0 ? process.pid : nil }

    /// Whether the owner's end also ends a container: it is PID 1, or the child of a shell or init that is.
    var endsContainer: Bool {
        guard let processID else { return false }
        if processID == 1 { return true }
        let status = Descriptor.text(of: "/proc/\(processID)/status").split(separator: "\n")
        // systemd outlives its services.
        return status.contains("PPid:\t1") && Descriptor.text(of: "/proc/1/comm") != "systemd\n"
    }

    /// The name of the owner's script or program, as the default label of its locks; empty if it is unknown.
    var programName: String {
        // `dlock serve` cuts a label to 80 bytes anyway.
        var name = [CChar](repeating: 0, count: 80)
        dlock_owner_name(process, &name, name.count)
        return ByteString(cString: name).text
    }

    /// Whether an event loop may read the input; see `dlock_owner_has_private_input`.
    var hasInputForEventLoop: Bool { dlock_owner_has_private_input() }

    /// Passes the input to `receive`, and blocks until it has closed or the owner has died. Nothing is read while
    /// `isPaused` is true.
    func readInput(pausingWhile isPaused: () -> Bool, _ receive: (ArraySlice<UInt8>) -> Void) {
        var buffer = [UInt8](repeating: 0, count: Self.readSize)
        while pause(while: isPaused) {
            let count = dlock_owner_read(process, &buffer, buffer.count)
            guard count > 0 else { break }
            receive(buffer[..<count])
        }
    }

    /// Passes on the input that is left after the owner's death, or after it has closed the input during a pause.
    func readRest(_ receive: (ArraySlice<UInt8>) -> Void) {
        var buffer = [UInt8](repeating: 0, count: Self.readSize)
        var allowance = Self.restBytes
        while allowance > 0 {
            let count = dlock_owner_read_rest(&buffer, buffer.count)
            guard count > 0 else { break }
            receive(buffer[..<count])
            allowance -= count
        }
    }

    /// Blocks while `isPaused` is true, which it polls every 100 ms. Returns `false` if the input closes or the owner
    /// dies meanwhile.
    func pause(while isPaused: () -> Bool) -> Bool {
        while isPaused() {
            guard dlock_owner_pause(process) else { return false }
        }
        return true
    }

    /// Blocks until the owner has died; for ever if it is outside this pid namespace.
    func awaitDeath() {
        dlock_owner_await_death(process)
    }

    /// Keeps the locks of a file store held if this process is killed while the owner's work still runs.
    ///
    /// Those locks belong to a "session", which lasts as long as its two descriptors, `lock` and `pipe`, are open. For
    /// each session this forks a guard process, which keeps copies of them until the input closes or the owner dies.
    /// The guard never signals the owner, and is dismissed when the session ends normally.
    func guardSessions(of store: FileStore) {
        store.shareSessions { [label = store.label] lock, pipe throws(LockError) in
            // `dlock_heir` is the C handle of a forked helper process, here the guard.
            var heir = dlock_heir()
            let error = dlock_owner_guard(process, lock, pipe, &heir)
            guard error == 0 else {
                let reason = "cannot start the guard: \(PlatformErrno(code: error).text)"
                throw .storeFailed(store: label, reason: reason + "; check the limits of processes and open files")
            }
            return { [heir] in withUnsafePointer(to: heir) { dlock_heir_dismiss($0) } }
        }
    }
}
