import DistributedLocks
import Synchronization
import SystemCLibrary

/// Tracks whether `dlock lead` stands by or leads, and reports that to systemd (sd_notify(3)). `dlock lead` runs its
/// command only while it holds the lock; one such period is a "term", numbered by the fencing token.
///
/// A standby has no command that could report, so `dlock` reports for it. While the command runs, only the command
/// feeds the watchdog: otherwise systemd could not notice that it hangs.
final class Candidacy: Sendable {
    private enum Role {
        /// Connecting, releasing, or pausing before a restart.
        case candidate
        case standby
        case leader
    }

    /// How often a standby reads who leads, for its status line.
    private static let statusInterval = Duration.seconds(5)

    private let name: LockName
    private let socket: NotifySocket?
    private let watchdog: Duration?
    /// Messages are sent under this mutex, so that no standby message follows the start of the command.
    private let role = Mutex(Role.candidate)

    init(for name: LockName, _ environment: ChildEnvironment) {
        self.name = name
        socket = NotifySocket(environment)
        watchdog = Self.watchdog(in: environment)
    }

    /// The timeout of systemd's watchdog; `nil` if there is none, or if it is meant for another process.
    private static func watchdog(in environment: ChildEnvironment) -> Duration? {
        if let addressee = environment["WATCHDOG_PID"], addressee.text != "\(getpid())" { return nil }
        guard let text = environment["WATCHDOG_USEC"]?.text, let timeout = Int64(text), timeout > 0 else { return nil }
        return .microseconds(timeout)
    }

    func queued(behind leader: Holder?) {
        role.withLock { role in
            role = .standby
            reportStandby(leader)
        }
    }

    /// The command is about to start. Returns whether this process has stood by.
    func beginTerm(_ token: FencingToken) -> Bool {
        role.withLock { role in
            // The command gets the whole timeout for its first keep-alive.
            if watchdog != nil { socket?.send("WATCHDOG=1") }
            socket?.send("STATUS=Leading \"\(printable(name.text))\" in term \(token)")
            return exchange(&role, with: .leader) == .standby
        }
    }

    func endTerm() {
        role.withLock { role in
            role = .candidate
            if watchdog != nil { socket?.send("WATCHDOG=1") }
            socket?.send("STATUS=No longer leading \"\(printable(name.text))\"")
        }
    }

    /// Reports until the task is cancelled.
    func report(on service: LockService) async {
        guard socket != nil else { return }
        // Two tasks, so that a silent store cannot starve the watchdog.
        await withDiscardingTaskGroup { group in
            group.addTask { try? await self.feedWatchdog(service.clock) }
            group.addTask { try? await self.followLeader(service) }
        }
    }

    private func feedWatchdog(_ clock: LeaseClock) async throws {
        guard let watchdog else { return }
        let interval = min(max(watchdog / 3, .milliseconds(10)), .seconds(60))
        while true {
            try await clock.sleep(for: interval)
            role.withLock { role in
                if role != .leader { socket?.send("WATCHDOG=1") }
            }
        }
    }

    private func followLeader(_ service: LockService) async throws {
        let follower = StatusFollower(service, polls: .fixed(.zero))
        while true {
            try await service.clock.sleep(for: Self.statusInterval)
            guard role.withLock({ $0 == .standby }) else { continue }
            let status = try? await follower.status(of: .participants(name))
            role.withLock { role in
                if role == .standby { reportStandby(status?.holders.first?.holder) }
            }
        }
    }

    /// Repeats `READY=1`, since a full socket drops a message.
    private func reportStandby(_ leader: Holder?) {
        let leadership = leader.map { "\(printable($0.description)) leads" } ?? "the leader is not known"
        socket?.send("READY=1\nSTATUS=Standing by for \"\(printable(name.text))\"; \(leadership)")
    }
}
