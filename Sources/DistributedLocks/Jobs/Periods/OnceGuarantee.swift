/// How often the work of a slot runs when a process crashes, a body throws, or the store does not answer.
public enum OnceGuarantee: Hashable, Sendable {
    /// At most once: the slot is marked before the body begins. For work that must not happen twice, such as a payment.
    case atMostOnce
    /// At least once: the slot is marked as done when the body has returned without an error. For work that must not be
    /// skipped, such as a backup.
    case atLeastOnce
}
