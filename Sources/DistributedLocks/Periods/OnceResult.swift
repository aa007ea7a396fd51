/// The outcome of work that runs once in a slot; see ``DistributedLock/once(per:from:guarantee:timeout:_:)-5kf6a``.
public enum OnceResult<Value: Sendable>: Sendable {
    /// This call has run the body, which returned a value.
    case ran(Value)
    /// The slot has this run already, which may still be in progress (``OnceRun/isUnderWay``), or may have failed
    /// (``OnceRun/end``); the body did not run.
    case alreadyDone(OnceRun)
    /// Another client holds the lock, and may be at work on the slot; the body did not run.
    case busy(Contention)
}

extension OnceResult: Equatable where Value: Equatable {}
