/// What a ``StatusFollower`` follows. That decides how it learns of a change.
package enum StatusSubject: Hashable, Sendable {
    /// The claims on the name itself, as the store has them. Only a change of the holders matters.
    ///
    /// By a signal. On Kubernetes that shares the one watch of the client, and writes to the Lease.
    case claims(LockName)
    /// The status for users. Only the holders matter, the ends of their leases, and the end of a pool's queue.
    ///
    /// By a watch, which writes nothing; otherwise by a signal.
    case holders(LockName)
    /// The status for users, or the list of all names. Waiters matter too.
    ///
    /// By a watch, since a signal does not cover waiters.
    case participants(LockName?)

    /// A pool can have a thousand holders, and its waiters should not wake at each renewal.
    var coversLeases: Bool {
        if case .claims = self { false } else { true }
    }

    var name: LockName? {
        switch self {
        case .claims(let name), .holders(let name): name
        case .participants(let name): name
        }
    }
}
