/// How long a request may wait for its turn.
public enum WaitLimit: Hashable, Sendable {
    /// Not at all: answer at once.
    case none
    /// Until this instant on the store's clock.
    case until(LeaseClock.Instant)
    /// As long as it takes.
    case unlimited

    /// The instant of ``until(_:)``.
    package var deadline: LeaseClock.Instant? { if case .until(let deadline) = self { deadline } else { nil } }
}
