/// The leadership of this process; see ``Election/lead(_:)``.
public struct Leadership: Sendable {
    /// The lease of the election's lock, for its deadline and its changes.
    public let lease: Lease

    /// The number of the term, higher than that of every earlier leader. Send it with each command of the leader, and
    /// reject commands of an older term.
    public var term: FencingToken { lease.fencingToken }

    /// Throws if the leadership has ended. Call it right before a step that only the leader may take.
    ///
    /// - Throws: ``LockError/lost(_:_:)``, or ``LockError/released(_:)`` after ``resign()``.
    public func checkLeading() throws(LockError) { try lease.checkHeld() }

    /// Resigns, so that the next candidate leads. The body should end soon; this process then campaigns again, behind
    /// the others.
    public func resign() async { await lease.release() }

    var hasResigned: Bool { lease.state == .released }
}
