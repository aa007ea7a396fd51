/// The leader of an ``Election``, as other processes see it.
public struct Leader: Hashable, Sendable {
    /// The leading process.
    public let holder: Holder
    /// The number of its term; `nil` if another program holds the lock of the election without one.
    public let term: FencingToken?

    /// The text that the leader has published, for example its address; see
    /// ``LockService/election(_:value:ttl:)-(String,_,_)``.
    public var value: String? { holder.label }

    init(_ participant: LockStatus.Participant) {
        holder = participant.holder
        term = participant.token
    }
}
