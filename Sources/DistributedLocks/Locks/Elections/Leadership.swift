/// The leadership of this process; see ``Election/lead(_:)``.
public struct Leadership: Sendable {
    /// The lease of the election's lock, for its deadline and its changes, and for a store that guards writes with it.
    public let lease: Lease
    let bodyTask: BodyTask

    /// The number of the term, higher than that of every earlier leader. Send it with each command of the leader, and
    /// reject commands of an older term.
    public var term: FencingToken { lease.fencingToken }

    /// Throws if the leadership has ended. Call it right before a step that only the leader may take.
    ///
    /// - Throws: ``LockError/lost(_:_:)``, or ``LockError/released(_:)`` after ``resign()``.
    public func checkLeading() throws(LockError) { try lease.checkHeld() }

    /// Resigns, so that the next candidate leads. When the body has returned, this process campaigns again, behind the
    /// others.
    ///
    /// In the body's own task, it releases the lock at once; the body must not act as the leader afterwards. From any
    /// other task, also one that the body has started, it cancels the body and returns at once. The next candidate
    /// leads when the body has returned. Until then, the body's requests for the same name throw
    /// ``LockError/released(_:)``. The body of a nested `withLock` counts as another task.
    ///
    /// After any resignation, the lease's state is `released`. So a later loss is not reported.
    public func resign() async {
        if bodyTask.isCurrent {
            await lease.release()
        } else {
            lease.resign()
        }
    }

    var hasResigned: Bool { lease.state == .released }
}
