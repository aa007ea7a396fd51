package import DistributedLocks
import Glibc
import HistoryChecking
import TestSupport

/// The file that all participants of a contest for one lock write into: the peers, and tasks of the test itself.
///
/// Besides the times of every hold there is a check that needs no clock: only one process at a time can have made the
/// file `inside`. A process that is killed while it holds the lock leaves that file behind.
package final class ContestLog: Sendable {
    package struct Hold: Sendable {
        /// When the lock had been taken, in nanoseconds; see ``PeerProcess/now``.
        package var start: Int
        /// When it was about to be given back.
        package var end: Int
        /// Who: what a peer or a test calls itself.
        package var name: String
        package var pid: Int32
        /// When the lock was asked for; only some say that.
        package var invoked: Int?
        /// The fencing token; only some say that.
        package var token: Int?
        /// How the lock was held.
        package var mode = LockMode.exclusive

        /// From a line of the log; `nil` if it is about something else.
        fileprivate init?(_ line: Substring) {
            let words = line.split(separator: " ")
            guard [4, 6, 7].contains(words.count) else { return nil }
            guard let start = Int(words[0]), let end = Int(words[1]), let pid = Int32(words[3]) else { return nil }
            self.start = start
            self.end = end
            name = String(words[2])
            self.pid = pid
            guard words.count > 4 else { return }
            invoked = Int(words[4])
            token = Int(words[5])
            guard words.count == 7 else { return }
            mode = Int(words[6].dropFirst()).map { .permit(of: $0) } ?? (words[6] == "s" ? .shared : .exclusive)
        }
    }

    private let folder: TemporaryFolder
    private let file: Int32

    package init() throws {
        folder = TemporaryFolder()
        file = try Descriptors.appending(to: folder.file("log"))
    }

    deinit {
        close(file)
    }

    /// The file for the peers.
    package var path: String { folder.file("log") }

    private var lines: [Substring] { folder.text("log").split(separator: "\n") }

    /// All holds, in the order in which they ended.
    package var holds: [Hold] {
        lines.compactMap { Hold($0) }
    }

    /// How often each has held the lock, by its name.
    package var counts: [String: Int] {
        holds.reduce(into: [:]) { $0[$1.name, default: 0] += 1 }
    }

    /// How often each has held the lock, by its name and process.
    package var turns: [String: Int] {
        holds.reduce(into: [:]) { $0["\($1.name) \($1.pid)", default: 0] += 1 }
    }

    /// Whether there are so many participants, and each has had so many turns at least.
    package func hasTurns(_ count: Int, for participants: Int) -> Bool {
        let turns = turns
        return turns.count == participants && turns.values.allSatisfy { $0 >= count }
    }

    /// How often the lock went from one to another.
    package var handOvers: Int {
        let order = holds.sorted { $0.start < $1.start }
        return zip(order, order.dropFirst()).count { $0.name != $1.name || $0.pid != $1.pid }
    }

    /// What libraries have complained about.
    package var errors: [String] { lines.filter { $0.hasPrefix("ERROR") }.map(String.init) }

    /// All signs that two have held the lock at the same time.
    package var overlaps: [String] {
        let found = violations(.exclusion, in: holds).map { holds in
            let others = holds.dropFirst().map { "\($0.name) \($0.pid)" }.joined(separator: " and ")
            return "\(holds[0].name) \(holds[0].pid) took it while \(others) had it"
        }
        return lines.filter { $0.hasPrefix("OVERLAP") }.map(String.init) + found
    }

    /// All signs that the lock was not taken in the order of the tokens. Holds without a token do not count.
    ///
    /// Where a token is drawn when a claim is queued, as in ZooKeeper, this says that a claim was overtaken.
    package var disorder: [String] {
        let holds = holds.filter { $0.token != nil }
        return violations(.tokens, in: holds).map { found in
            let hold = found[0]
            let last = holds.filter { $0.start < hold.start }.compactMap(\.token).max() ?? 0
            return "\(hold.name) \(hold.pid) with \(hold.token ?? 0) after \(last)"
        }
    }

    /// The broken promises of one kind in the history of the holds: the hold that broke it, and those that it is about.
    private func violations(_ promise: LockViolation.Promise, in holds: [Hold]) -> [[Hold]] {
        var events: [LockEvent] = []
        for (id, hold) in holds.enumerated() {
            let process = "\(hold.name) \(hold.pid)"
            let token = hold.token.map { FencingToken(rawValue: UInt64($0)) }
            let start = Duration.nanoseconds(hold.start)
            events.append(LockEvent(.asked(id, process: process, name: "", mode: hold.mode, .unlimited), at: start))
            events.append(LockEvent(.granted(id, token), at: start))
            events.append(LockEvent(.releasing(id), at: .nanoseconds(max(hold.end, hold.start + 1))))
        }
        var checker = HistoryChecker()
        checker.take(events.sorted { ($0.time, $0.kind.rank) < ($1.time, $1.kind.rank) })
        return checker.violations.filter { $0.promise == promise }.map { violation in
            violation.requests.map { holds[$0] }
        }
    }

    /// To be called by a task of the test that has the lock: it does what the peers do.
    ///
    /// - Parameters:
    ///   - name: What it is called, without spaces.
    ///   - token: The fencing token, if it is to be compared with those of others.
    ///   - invoked: When the lock was asked for, as ``PeerProcess/now`` says, if that is to be known.
    ///   - mode: How it is held.
    ///   - body: Runs while the lock is held; a millisecond of sleep, if there is none.
    /// - Throws: What the body throws.
    package func hold(
        as name: String,
        token: Int? = nil,
        invoked: Int? = nil,
        mode: LockMode = .exclusive,
        _ body: () async throws -> Void = { try await Task.sleep(for: .milliseconds(1)) }
    ) async throws {
        let start = PeerProcess.now
        let isAlone = mode == .exclusive
        let inside = isAlone ? open(path + ".inside", O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600) : -1
        if isAlone, inside < 0 { write("OVERLAP \(name) \(getpid())") }
        defer {
            if inside >= 0 {
                close(inside)
                unlink(path + ".inside")
            }
            let more = [invoked, token].map { $0.map { "\($0)" } ?? "-" }.joined(separator: " ")
            write("\(start) \(PeerProcess.now) \(name) \(getpid()) \(more) \(mode.word)")
        }
        try await body()
    }

    /// Ends the contest, for all that take part.
    func end() { close(open(endPath, O_WRONLY | O_CREAT | O_CLOEXEC, 0o600)) }

    /// Whether the contest has ended, for all that take part.
    package var hasEnded: Bool { access(endPath, F_OK) == 0 }

    private var endPath: String { path + ".ended" }

    private func write(_ line: String) {
        let bytes = Array("\(line)\n".utf8)
        _ = Glibc.write(file, bytes, bytes.count)
    }
}
