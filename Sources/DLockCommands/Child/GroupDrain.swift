import DistributedLocks
import Synchronization

/// Waits for what an ended command leaves behind, and reports when its time has passed.
final class GroupDrain: Sendable {
    let ending: CommandEnding
    private let clock: LeaseClock
    /// Gets the events of the group, and those that were delayed.
    private let report: @Sendable (ChildMachine.Event) -> Void
    private let timers = Mutex<[Task<Void, Never>]>([])
    private let repetition = Mutex<Task<Void, Never>?>(nil)

    /// How long the group may take before a message is written.
    private static let announcementDelay = Duration.seconds(1)

    init(_ ending: CommandEnding, clock: LeaseClock, report: @escaping @Sendable (ChildMachine.Event) -> Void) {
        self.ending = ending
        self.clock = clock
        self.report = report
    }

    /// Reports the end of the group of a reaped child.
    func awaitGroup(of child: ChildProcess) {
        // A task of its own: signals and orders go on meanwhile. It ends with the group.
        Task { [report] in
            await child.waitForGroup()
            report(.groupEnded)
        }
    }

    /// Reports when the time of the group has passed.
    func limitGroup() {
        after(Self.announcementDelay) { [ending, report] in
            ending.onSlowEnd()
            report(.groupLingers)
        }
        guard let limit = ending.killAfter else { return }
        after(limit) { [report] in report(.groupLimitReached) }
    }

    /// Reports when the time of a group that was ordered to terminate has passed, and never before the planned kill.
    func limitGrace() {
        guard let limit = ending.killAfter else { return }
        after(max(limit, ending.grace)) { [report] in report(.groupLimitReached) }
    }

    /// Reports an event after a pause. An earlier event that still waits for its pause is dropped.
    func report(_ event: ChildMachine.Event, after delay: Duration) {
        let timer = timer(delay) { [report] in report(event) }
        repetition.withLock { last in
            last?.cancel()
            last = timer
        }
    }

    /// Waits on the clock of the timers.
    func pause(_ time: Duration) async {
        try? await clock.sleep(for: time)
    }

    /// Stops the timers.
    func end() {
        for timer in timers.withLock({ $0 }) { timer.cancel() }
        repetition.withLock { $0 }?.cancel()
    }

    private func after(_ delay: Duration, _ action: @escaping @Sendable () -> Void) {
        let timer = timer(delay, action)
        timers.withLock { $0.append(timer) }
    }

    private func timer(_ delay: Duration, _ action: @escaping @Sendable () -> Void) -> Task<Void, Never> {
        Task { [clock] in
            guard (try? await clock.sleep(for: delay)) != nil else { return }
            action()
        }
    }
}
