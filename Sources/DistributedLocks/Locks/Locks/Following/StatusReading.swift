/// The result of one read, and for how long it is current.
struct StatusReading: Sendable {
    /// `nil` if the read has failed.
    let statuses: [LockStatus]?
    /// What announces the next change; `nil` if the reader has to poll.
    let signal: ChangeSignal?
    let time: LeaseClock.Instant
    /// When to read again, even without a signal.
    let due: LeaseClock.Instant

    /// - Parameters:
    ///   - statuses: See ``statuses``.
    ///   - signal: See ``signal``.
    ///   - time: When the answer came.
    ///   - maximumAge: For how long the signal is trusted.
    ///   - polls: Grows if the reader has to poll.
    init(
        _ statuses: [LockStatus]?,
        signal: ChangeSignal?,
        at time: LeaseClock.Instant,
        maximumAge: Duration,
        polls: inout PollInterval
    ) {
        self.statuses = statuses
        self.signal = signal
        self.time = time

        // Not every store announces an expiry. An overdue lease can end at any moment.
        let leases = (statuses ?? []).flatMap(\.holders).compactMap(\.remaining)
        let isOverdue = leases.contains { $0 <= .zero }
        let longest = signal == nil || isOverdue ? polls.next() : maximumAge
        due = time.advanced(by: leases.filter { $0 > .zero }.reduce(longest, min))
    }

    /// The statuses, with their leases counted down; `nil` if they may have changed.
    func statuses(at now: LeaseClock.Instant) -> [LockStatus]? {
        guard var statuses, now < due, signal?.isRaised != true else { return nil }
        let age = time.duration(to: now)
        for status in statuses.indices {
            for (index, holder) in statuses[status].holders.enumerated() {
                statuses[status].holders[index].remaining = holder.remaining.map { max($0 - age, .zero) }
            }
        }
        return statuses
    }
}
