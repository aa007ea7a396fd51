/// The outcome of work that runs once in a slot; see ``DistributedLock/once(per:from:guarantee:timeout:_:)-5kf6a``.
public enum OnceResult<Value: Sendable>: Sendable {
    /// This call has run the body, which returned a value.
    case ran(Value)
    /// The slot has this run already; the body did not run. That of a named slot has succeeded. That of a period may
    /// still be in progress (``OnceRun/isUnderWay``), or may have failed (``OnceRun/hasFailed``).
    case alreadyDone(OnceRun)
    /// Another client holds the lock, and may be at work on the period; the body did not run. Never for a named slot.
    case busy(Contention)
}

extension OnceResult: Equatable where Value: Equatable {}
