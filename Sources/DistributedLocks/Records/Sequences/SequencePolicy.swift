/// When a request with a sequence number runs; see docs/guides/sequences.md.
public enum SequencePolicy: Hashable, Sendable {
    /// Unless a higher number has started. An equal number runs again.
    case inOrder
    /// Like ``inOrder``, but it also steps aside if a higher number waits when its turn comes. It then queues again,
    /// and is skipped only when a higher number has started. So it still runs if that waiter dies, unless it times out.
    case newestOnly
    /// Always, for a deliberate rollback. The stored number is not lowered.
    case rerun
    /// Always, and its number replaces the stored one: after a wrong number, or when the numbering starts again.
    case reset
}
