/// A run in a slot: in progress, ended or interrupted.
public struct OnceRun: Hashable, Sendable {
    /// How the work of a run has ended.
    public struct End: Hashable, Sendable {
        /// When it ended, by the clock of the store.
        public var time: UnixTime
        /// The exit code of a command; for a body, 0 if it has returned and 1 if it has thrown.
        public var code: Int32

        /// Describes an end.
        public init(time: UnixTime, code: Int32) {
            (self.time, self.code) = (time, code)
        }
    }

    /// The slot.
    public var slot: OnceSlot
    /// When the run began, by the clock of the store.
    public var began: UnixTime
    /// The process that did the work: its host, process id and label. Empty for a run in an older slot.
    public var holder: Holder
    /// How the work has ended. `nil` while it is in progress, and if the outcome is not known: the process has died or
    /// lost the lock, newer slots have followed, or an earlier version of this package has marked the slot.
    public var end: End?
    /// Whether the work is still in progress: the client that began it holds the lock.
    public var isUnderWay = false
    /// Whether the run is neither under way nor known to have succeeded: its client has died or lost the lock, or, in
    /// an older slot, the work has failed.
    package var isInterrupted = false
    /// Whether the run has another zone or start than the caller, and counts only because the work must not run twice.
    package var isOfFormerSchedule = false
    /// Whether a user has asked for the run of a past period. It counts for no other one, whatever the schedule is.
    var isOfPastPeriod = false
    /// The offset of the job's time zone at the start of its period.
    var secondsFromUTC: Int64 = 0

    /// Describes a run.
    public init(slot: OnceSlot, began: UnixTime, holder: Holder) {
        self.slot = slot
        self.began = began
        self.holder = holder
    }

    /// Whether the run is over, and has not succeeded: it has ended with an error, or was interrupted.
    public var hasFailed: Bool { !isUnderWay && !hasSucceeded }

    /// The name of the slot, or the start of its period with the offset of the job's zone.
    package var slotText: String {
        switch slot {
        case .named(let name): name
        case .period(let start): start.shortText(minutesFromUTC: secondsFromUTC / 60)
        }
    }

    /// How a run has failed, to follow "has": `failed with exit code 3`.
    var failureText: String { end.map { "failed with exit code \($0.code)" } ?? "failed or was interrupted" }

    /// Whether the slot needs no further run, even for work that must not be left out.
    var hasSucceeded: Bool { !isUnderWay && !isInterrupted && end.map { $0.code == 0 } ?? true }

    /// Whether the clock of the store was so far ahead during the run that the run says nothing about earlier slots: by
    /// more than a day, which is more than a wrong time zone.
    func isFarAhead(of time: UnixTime) -> Bool {
        guard case .period = slot, let lead = began.age(of: time) else { return false }
        return lead > .seconds(86_400)
    }
}

extension OnceRun: CustomStringConvertible {
    /// For example `web-3 (pid 8123) at 2026-11-27T00:00:01.250Z`.
    public var description: String { "\(holder) at \(began)" }
}
