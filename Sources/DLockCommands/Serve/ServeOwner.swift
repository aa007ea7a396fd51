import CDLockChild
import DistributedLocks
import SystemCLibrary

/// The process for which `dlock serve` holds locks, and its requests on standard input.
struct ServeOwner: Sendable {
    private let process: dlock_owner

    /// Watches the process with this pid, or the parent if `processID` is `nil`.
    init(processID: Int32?) throws(LockError) {
        if let processID, processID < 1 || (kill(processID, 0) != 0 && errno == ESRCH) {
            throw .invalid("--owner: there is no process \(processID) in the process namespace of dlock")
        }
        process = dlock_owner_watch(processID ?? getppid())
    }

    /// `nil` if the owner is outside this process namespace.
    var processID: Int32? { process.pid > 0 ? process.pid : nil }

    var programName: String {
        var name = [CChar](repeating: 0, count: 80)
        dlock_owner_name(process, &name, name.count)
        return ByteString(cString: name).text
    }

    /// Blocks until the input has closed or the owner has died.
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

    /// Shares each session of a file store with a guard process. Otherwise the kernel would release the locks when this
    /// process is killed, while the owner's work still runs.
    func guardSessions(of store: FileStore) {
        store.shareSessions { [label = store.label] lock, pipe throws(LockError) in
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
