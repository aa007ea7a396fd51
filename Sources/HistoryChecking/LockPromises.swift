/// The promises that a ``HistoryChecker`` checks.
public struct LockPromises: Sendable {
    /// Whether a claim that was queued before another one was asked for is served first, if the two exclude each other.
    public var isFIFO: Bool
    /// How long a request without a time limit may take after faults have ended; `nil` if that is not checked.
    public var livenessLimit: Duration?
    /// How long a name may be without a holder while a request without a time limit waits for it, after faults have
    /// ended; `nil` if that is not checked.
    ///
    /// This is what the dead may cost, however many they are: on Redis one lease, and 15 s for all dead waiters.
    public var vacancyLimit: Duration?

    /// Makes promises.
    public init(isFIFO: Bool = false, livenessLimit: Duration? = nil) {
        self.isFIFO = isFIFO
        self.livenessLimit = livenessLimit
    }
}
