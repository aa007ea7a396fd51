/// A holder or waiter of a lock: the data by which an operator finds its process.
///
/// Everything is optional, since a program in another language may hold a lock without such data.
public struct Holder: Hashable, Sendable {
    /// The machine's host name.
    public var host: String?
    /// The process id on that machine.
    public var processID: Int32?
    /// Whether its request has ``LockOptions/goesNext``.
    public internal(set) var goesNext = false
    /// Set if the process is the script of a `dlock hold`.
    package var holdMark: HoldMark?
    /// The Unix user of that process. Only a history, and a status of a folder that a group shares, have it.
    public var user: String?
    /// On PostgreSQL, if the lease has ended: the server process whose guarded transaction still keeps the lock.
    public var guardedBy: Int32?
    /// The program's own label, up to ``StoreCapabilities/maximumLabelLength`` bytes.
    public var label: String?
    /// The number of its request; see ``DistributedLock/withLock(sequence:policy:timeout:_:)``.
    public var sequence: UInt64?
    /// When it began to wait for the name, or got it without waiting, by its own wall clock.
    public var waitingSince: UnixTime?
    /// When it got the name, by the clock of the process or server that granted it; `nil` for a waiter.
    public var heldSince: UnixTime?

    /// The length in bytes of the longest label that any store takes; see ``StoreCapabilities/maximumLabelLength``.
    public static let maximumLabelLength = 1_024

    /// Describes a holder.
    public init(
        host: String? = nil,
        processID: Int32? = nil,
        label: String? = nil,
        waitingSince: UnixTime? = nil,
        heldSince: UnixTime? = nil
    ) {
        self.host = host
        self.processID = processID
        self.label = label
        self.waitingSince = waitingSince
        self.heldSince = heldSince
    }
}

extension Holder: CustomStringConvertible {
    /// For example `web-3 (pid 8123, nightly)`. Control characters are escaped.
    public var description: String {
        (guardedBy.map { "a guarded transaction (server process \($0)) of " } ?? "") + printable(text)
    }

    private var text: String {
        let parts = [
            user.map { "user \($0)" }, processID.map { "pid \($0)" }, sequence.map { "sequence \($0)" }, label,
        ]
        let details = parts.compactMap(\.self).joined(separator: ", ")
        return switch (host, details.isEmpty) {
        case (let host?, true): host
        case (let host?, false): "\(host) (\(details))"
        case (nil, false): details
        case (nil, true): "an unknown holder"
        }
    }
}
