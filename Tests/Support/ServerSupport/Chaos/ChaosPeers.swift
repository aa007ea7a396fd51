import DistributedLocks
import TestSupport

/// Processes other than ``ChaosWorker`` that contend for one of the locks.
package struct ChaosPeers: Sendable {
    /// The name of the lock for processes of this library.
    let name: String
    let log: ContestLog
    let processes: [PeerProcess]
    /// Whether they stop to use a lock that they have lost.
    let learnOfLoss: Bool

    /// How long after its beginning a hold still counts, of processes that do not learn that they have lost a lock. A
    /// hold of theirs takes a millisecond.
    private static let limit = 1_000_000_000

    /// Processes of another library.
    ///
    /// - Parameters:
    ///   - name: The name of the lock for processes of this library.
    ///   - log: Where the processes write what they hold.
    ///   - processes: They wait to begin; see ``PeerProcess/begin(_:)``.
    ///   - learnOfLoss: Whether they stop to use a lock that they have lost.
    package init(_ name: String, _ log: ContestLog, _ processes: [PeerProcess], learnOfLoss: Bool = false) {
        (self.name, self.log, self.processes, self.learnOfLoss) = (name, log, processes, learnOfLoss)
    }

    /// Two processes that run commands with `dlock run`, and one that runs scripts with `dlock hold`; see `dlock.py`.
    ///
    /// - Parameters:
    ///   - url: The URL of the store.
    ///   - name: The name of the lock.
    ///   - duration: For how long they go on.
    /// - Throws: If they cannot be started.
    package init(commandsAt url: String, _ name: String, for duration: Duration) throws {
        let log = try ContestLog()
        let script = "\(PackageRoot.path)/Tests/Support/ServerSupport/Chaos/dlock.py"
        let words = ["python3", script, PackageRoot.program("dlock"), url, name, "\(duration / .seconds(1))", log.path]
        (self.name, self.log, learnOfLoss) = (name, log, true)
        processes = try ["run", "run", "hold"].map { try PeerProcess(words + [$0]) }
    }

    /// What they have held.
    ///
    /// - Parameter firstID: The number of the first one.
    /// - Returns: Their holds, with other numbers each.
    func holds(firstID: Int) -> [ChaosHold] {
        log.holds.enumerated().map { number, hold in
            ChaosHold(
                id: firstID + number,
                process: "\(hold.name) \(hold.pid)",
                name: name,
                token: hold.token.map { UInt64($0) },
                asked: hold.invoked ?? hold.start - Self.limit,
                start: hold.start,
                end: learnOfLoss ? hold.end : min(hold.end, hold.start + Self.limit)
            )
        }
    }

    /// Waits until they have come to their end.
    ///
    /// - Returns: What went wrong with those that have not, or not well.
    func failures() async -> [String] {
        var failures: [String] = []
        for process in processes {
            do {
                try await process.finished()
            } catch {
                failures.append("answers: a process that contends for \(name) has not come to its end: \(error)")
            }
        }
        return failures
    }
}
