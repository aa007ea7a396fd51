/// How a name is claimed.
public enum LockMode: Hashable, Sendable {
    /// One holder at a time.
    case exclusive
    /// Any number of shared holders, no exclusive one.
    case shared
    /// One of `limit` permits of a semaphore. All users of the name must agree on the limit.
    case permit(of: Int)

    /// The kind of a ``LockMode``, without its number.
    public enum Kind: String, Hashable, Sendable, CaseIterable {
        /// See ``LockMode/exclusive``.
        case exclusive
        /// See ``LockMode/shared``.
        case shared
        /// See ``LockMode/permit(of:)``.
        case permit
    }

    /// The kind of this mode.
    public var kind: Kind {
        switch self {
        case .exclusive: .exclusive
        case .shared: .shared
        case .permit: .permit
        }
    }
}
