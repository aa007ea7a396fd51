/// The form of locking that runs a body. It decides which methods of its lease the body may call.
enum BodyForm: Sendable {
    /// No body; or one that owns its lease: `withLock` and its siblings, also for groups, sequences and leaders.
    case owner
    /// Any body, while a re-entrant one runs under the same lease.
    case nested
    /// `once`.
    case job
    /// `withResource` and `withResources`.
    case pool
    /// `withLease` and `withLeases`.
    case borrower

    /// A call that changes a lease. One that would change nothing, such as the downgrade of a reader, is never refused.
    enum Call: Sendable {
        case release
        case downgrade
        case upgrade
        case detach
        /// A detach with another time to live than the lease has.
        case detachWithNewTTL
    }

    /// The table of what bodies may not call; the article RunningABody.md of the DocC catalogue shows it.
    ///
    /// - Returns: Why the call is refused, and what to do instead; `nil` if it is allowed.
    func refusal(of call: Call) -> String? {
        switch (self, call) {
        case (.owner, _):
            nil

        // The other bodies rely on the lease as it is. An upgrade takes nothing from them.
        case (.nested, .upgrade):
            nil
        case (.nested, .release), (.nested, .downgrade), (.nested, .detach), (.nested, .detachWithNewTTL):
            "while a re-entrant body runs under it; do that in the outermost withLock, after the nested call has returned"

        // Only the exclusive holder can record the end of the run.
        case (.job, .upgrade), (.job, .detach), (.job, .detachWithNewTTL):
            nil
        case (.job, .release), (.job, .downgrade):
            "in once, which needs it to record the run; return from the body, or use withLock"

        // A resource excludes a drain only together with its entry, which has its token.
        case (.pool, .release):
            nil
        case (.pool, .downgrade), (.pool, .upgrade):
            "in a pool, whose resources are exclusive; use readWriteLock"
        case (.pool, .detach), (.pool, .detachWithNewTTL):
            "in a pool's body; use the pool's reserve(count:ttl:timeout:)"

        // The text of the detached lease keeps its mode, token and time to live, and withLease renews by that text.
        case (.borrower, .release), (.borrower, .detach):
            nil
        case (.borrower, .downgrade), (.borrower, .upgrade):
            "in withLease; attach the lease, change its mode, and detach it again"
        case (.borrower, .detachWithNewTTL):
            "in withLease; call renew(_:ttl:) after it, or attach the lease and detach it again"
        }
    }

    /// The error of a call on the lease of `name`; `nil` if it is allowed.
    func error(of call: Call, on name: LockName) -> LockError? {
        guard let refusal = refusal(of: call) else { return nil }
        return switch call {
        case .release: .invalid("\"\(name)\" cannot be released \(refusal)")
        case .downgrade, .upgrade: .invalid("the mode of \"\(name)\" cannot change \(refusal)")
        case .detach: .invalid("\"\(name)\" cannot be detached \(refusal)")
        case .detachWithNewTTL: .invalid("\"\(name)\" cannot be detached with a new time to live \(refusal)")
        }
    }
}
