/// How long a request may wait for its turn.
///
/// The wait includes connecting. Some steps are outside it, and have limits of their own. A job that runs once reads
/// its slot, and waits for its period, before its wait begins. After the wait, a client stores its sequence number, and
/// a group that has failed releases the locks that it got.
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
