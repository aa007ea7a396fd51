import CDLockChild
import DistributedLocks
import SystemCLibrary

/// The "owner": the process for which `dlock serve` holds locks, and which sends its requests to standard input.
///
/// The locks have to last until the owner closes that input or dies. Both are watched, since a child of the owner can
/// keep the input open after the owner's death.
struct ServeOwner: Sendable {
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

    /// The name of the owner's script or program, as the default label of its locks; empty if it is unknown.
    var programName: String {
        // `dlock serve` cuts a label to 80 bytes anyway.
        var name = [CChar](repeating: 0, count: 80)
        dlock_owner_name(process, &name, name.count)
        return ByteString(cString: name).text
    }

    /// Passes each line of input to `receive`, and blocks until the input has closed or the owner has died. Blank lines
    /// are skipped, and malformed ones arrive as `.bad`.
    ///
    /// `isPaused` applies back-pressure: while it is true nothing is read, and it is polled every 100 ms.
    func readRequests(pausingWhile isPaused: () -> Bool, _ receive: (ServeRequest) -> Void) {
        var buffer = [UInt8](repeating: 0, count: 16_384)
        var splitter = LineSplitter()
        while true {
            while isPaused() {
                guard dlock_owner_pause(process) else { return }
            }
            let count = dlock_owner_read(process, &buffer, buffer.count)
            guard count > 0 else { return }
            for line in splitter.split(buffer[..<count]) {
                if let request = ServeRequest(line) { receive(request) }
            }
        }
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
                let reason = "cannot start the guard: \(String(cString: strerror(error)))"
                throw .storeFailed(store: label, reason: reason + "; check the limits of processes and open files")
            }
            return { [heir] in withUnsafePointer(to: heir) { dlock_heir_dismiss($0) } }
        }
    }
}
