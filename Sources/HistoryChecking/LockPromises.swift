/// The promises that a ``HistoryChecker`` checks.
public struct LockPromises: Sendable {
    /// Whether a claim that was queued before another one was requested is served first, if the two exclude each other.
    public var isFIFO: Bool
    /// How long a request without a timeout may take after faults have ended; `nil` if that is not checked.
    public var livenessLimit: Duration?
    /// How long a name may be without a holder while a request without a timeout waits for it, after faults have ended;
    /// `nil` if that is not checked.
    ///
    /// This bounds the delay that any number of crashed clients cause: on Redis one lease, and 15 s for all dead
    /// waiters.
    public var vacancyLimit: Duration?

    /// Makes promises.
    public init(isFIFO: Bool = false, livenessLimit: Duration? = nil) {
        self.isFIFO = isFIFO
        self.livenessLimit = livenessLimit
    }
}
