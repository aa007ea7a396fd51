import DistributedLocks
import Synchronization

/// The line on standard error while `dlock` waits:
/// `waiting for "backup": held by web-3 (pid 8123) for 12 s, 2 ahead of you`. On a terminal the line is kept up to date
/// until the wait ends; elsewhere it is written again every few minutes, since some CI systems end programs that are
/// silent for long.
struct WaitingLine: Sendable {
    let isEnabled: Bool
    var clock = LeaseClock.continuous
    /// The process that the status shows for this request; `nil` for this one.
    var processID: Int32?
    /// Writes a line where there is no terminal.
    var write: @Sendable (String) -> Void = Console.error

    /// The time between two lines where there is no terminal.
    static let repetition = Duration.seconds(300)

    private typealias Look = @Sendable (LockName) async throws -> LockStatus

    /// Runs `work`, and shows the line from the moment when it has to wait until it ends.
    func whileWaiting<Value: Sendable>(
        status: @escaping @Sendable (LockName) async throws -> LockStatus,
        _ work: (@escaping @Sendable (LockName, Contention) -> Void) async throws -> Value
    ) async throws -> Value {
        guard isEnabled else { return try await work { _, _ in } }
        let isLive = Console.errorIsTerminal && Style.terminalUnderstandsEscapes
        let ticker = Mutex<Task<Void, Never>?>(nil)
        defer {
            if let task = ticker.withLock({ $0.take() }) {
                task.cancel()
                if isLive, Console.errorTerminalIsOurs { Console.write("\r\u{1B}[K", to: 2) }
            }
        }
        return try await work { name, contention in
            let show: @Sendable (LockName, Contention) -> Void = isLive ? draw : print
            show(name, contention)
            ticker.withLock { task in
                task?.cancel()
                task = Task { await keepUpToDate(name, every: isLive ? .seconds(1) : Self.repetition, status, show) }
            }
        }
    }

    /// The text for a contention. On a narrow terminal the short facts come first, and the rest is cut.
    func text(_ name: LockName, _ contention: Contention, now: UnixTime, style: Style, columns: Int = .max) -> String {
        let text = StatusText(style: style, now: now)
        let others = contention.holders.count > 1 ? " and \(contention.holders.count - 1) more" : ""
        let ahead = contention.ahead.flatMap { $0 > 0 ? "\($0) ahead of you" : nil }
        let held = contention.holders.first.map { "held by \(text.holder($0))\(others)" }
        func line(_ name: String, _ parts: [String?]) -> String {
            let parts = parts.compactMap(\.self)
            return "waiting for \(style.bold("\"\(name)\""))"
                + (parts.isEmpty ? "" : ": " + parts.joined(separator: ", "))
        }
        let full = line(printable(name.text), [held, ahead])
        guard full.fitting(columns: columns) != full else { return full }
        let brief = contention.holders.first.map { holder in
            let time = holder.timeHeld(at: now).map { " for \($0.ageText)" } ?? ""
            return "held\(time) by \(printable(holder.description))\(others)"
        }
        return line(printable(name.text).fitting(columns: columns / 3), [ahead, brief]).fitting(columns: columns)
    }

    /// The status of each lock that the line shows. On a terminal the line asks for it every second.
    static func statuses(from service: LockService) -> @Sendable (LockName) async throws -> LockStatus {
        let follower = StatusFollower(service, polls: .fixed(.zero))
        return { try await follower.status(of: .participants($0)) }
    }

    private func keepUpToDate(
        _ name: LockName,
        every pause: Duration,
        _ status: Look,
        _ show: (LockName, Contention) -> Void
    ) async {
        let me = Holder.currentProcess
        let processID = processID ?? me.processID
        while (try? await clock.sleep(for: pause)) != nil {
            guard let status = try? await status(name), !Task.isCancelled else { continue }
            let place = status.waiters.firstIndex { waiter in
                waiter.holder.host == me.host && waiter.holder.processID == processID
            }
            show(name, Contention(holders: status.holders.map(\.holder), ahead: place))
        }
    }

    private func print(_ name: LockName, _ contention: Contention) {
        write(text(name, contention, now: WallClock.system.now, style: Style(forTerminal: false)))
    }

    /// Draws the line over itself; not while another job has the terminal.
    private func draw(_ name: LockName, _ contention: Contention) {
        guard Console.errorTerminalIsOurs else { return }
        let prefix = "dlock: "
        let columns = (ScreenSize(of: 2)?.columns ?? 80) - prefix.count
        let text = text(name, contention, now: WallClock.system.now, style: Style(forTerminal: true), columns: columns)
        Console.write("\r\u{1B}[K\(prefix)\(text)", to: 2)
    }
}
