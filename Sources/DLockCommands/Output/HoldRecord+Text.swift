import DistributedLocks

extension HoldRecord.Outcome {
    /// For people.
    var text: String {
        switch self {
        case .running: "running"
        case .ended(let code): "exit code \(code)"
        case .lost: "lost the lock"
        case .heldTooLong: "held too long"
        case .interrupted: "interrupted"
        }
    }
}
