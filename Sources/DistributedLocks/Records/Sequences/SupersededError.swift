/// A request was skipped in favour of one with a higher sequence number. Its work has not started.
public struct SupersededError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The name of the lock.
    public let name: LockName
    /// The number of the request.
    public let sequence: UInt64
    /// The higher number.
    public let supersededBy: UInt64
    /// Whether the request had the lock, and has let a higher number go first, as ``SequencePolicy/newestOnly`` asks.
    /// Otherwise it is outdated, or the numbering has started again.
    public internal(set) var hasSteppedAside = false

    /// For example `skipped sequence 3 of "deploy": superseded by 5`.
    public var description: String {
        printable("skipped sequence \(sequence) of \"\(name)\": superseded by \(supersededBy)")
    }
}
