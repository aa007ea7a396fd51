/// A time in which a server grants no lock, since it may have lost locks whose holders still work.
///
/// It is never a conflict: no holder does the work instead, so a caller must not skip it.
package struct GrantPause: Hashable, Sendable {
    package let remaining: Duration
    /// The cause and the length, as a clause about the server.
    package let reason: String
    /// Whether its cause keeps recurring, so that waiting does not help.
    package let isEndless: Bool

    package init(remaining: Duration, reason: String, isEndless: Bool) {
        self.remaining = remaining
        self.reason = reason
        self.isEndless = isEndless
    }

    /// The error of a request that does not wait for its end.
    package func error(store: String) -> LockError {
        LockError.unreachable(store: store, reason: reason).caused(by: isEndless ? .evicting : .paused)
    }
}
