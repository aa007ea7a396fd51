/// A fault that has happened, with its times in nanoseconds; see ``PeerProcess/now``.
struct ChaosRecord: Sendable {
    let fault: ChaosFault
    let begin: Int
    let end: Int
}

extension ChaosRecord: CustomStringConvertible {
    /// What happened when, in milliseconds.
    var description: String { "\(begin / 1_000_000) to \(end / 1_000_000): \(fault.name)" }
}
