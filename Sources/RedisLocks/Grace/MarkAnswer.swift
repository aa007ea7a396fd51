/// What the script `mark` answers: when and how a server may last have lost locks.
struct MarkAnswer: Hashable, Sendable {
    enum Cause: String, Sendable {
        /// The server had no mark, and shows no sign of a loss.
        case new
        case flush, restart, replacement, failover, eviction
    }

    /// The time since then.
    var age: Duration
    var cause: Cause
    /// The server's `run_id`; `0` if it hides that.
    var run: String
    /// How many keys it has evicted, in decimal.
    var evictions = "0"
    var canEvict = false

    var hidesRun: Bool { run == "0" }
}

extension MarkAnswer {
    /// Reads a reply; `nil` for one that is no answer.
    init?(_ reply: RESPValue) {
        guard let fields = reply.elements, fields.count == 5, let age = fields[0].number, age >= 0,
            let cause = fields[1].text, let run = fields[2].text, let evictions = fields[3].text
        else { return nil }
        // A later version may know further causes.
        self.init(age: .milliseconds(age), cause: Cause(rawValue: cause) ?? .restart, run: run, evictions: evictions)
        canEvict = fields[4].number == 1
    }
}

extension MarkAnswer.Cause {
    /// Why a server grants no lock for a time, and what an operator can do.
    func reason(pausingFor time: String) -> String {
        let pause = "so it grants no lock for \(time)"
        let waiver = "for a server in a test, add restart-grace=off to the URL"
        return switch self {
        case .new: "it is new, and may have replaced a server whose holders still work, \(pause); \(waiver)"
        case .flush: "it has been emptied, and former holders may still work, \(pause); \(waiver)"
        case .restart: "it has restarted, and may have lost locks, \(pause)"
        case .replacement: "it has replaced another server, and may lack its locks, \(pause)"
        case .failover: "it has taken over in a failover, and may lack locks, \(pause)"
        case .eviction: "it has evicted keys, perhaps locks, \(pause); set maxmemory-policy noeviction, or add memory"
        }
    }
}
