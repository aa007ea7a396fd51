/// The answer of a store to a ``LockRequest``.
public enum Acquisition: Sendable {
    /// The claim is held.
    case granted(Grant)
    /// The claim was not granted within the request's wait limit. The store has no entry of it.
    case unavailable(Contention)
}
