import DistributedLocks

/// One line of JSON from `dlock serve` to its "owner", the process for which it holds locks. An `id` is that of the
/// owner's request. The events of one request come in the order of the cases below, and `ended` comes exactly once.
/// docs/internals/serve.md has the protocol.
enum ServeEvent: Equatable, Sendable {
    struct Grant: Equatable, Sendable {
        let tokens: [FencingToken]
        /// The tokens as the store knows them, without `DLOCK_TOKEN_OFFSET`, for a write that the store itself checks.
        let guardTokens: [FencingToken]
        /// `nil` outside a pool.
        let resources: [String]?
        /// In ISO 8601; `nil` except for a job that has a period.
        var periodStart: String?
        var periodEnd: String?

        init(of leases: [Lease], resources: [String]? = nil) {
            tokens = leases.map(\.fencingToken)
            guardTokens = leases.map(\.storeToken)
            self.resources = resources
        }
    }

    /// When the owner has to stop its work unless a renewal comes, and the reason of the loss in that case.
    struct Deadline: Equatable, Sendable {
        /// On the owner's clock.
        let seconds: Double
        let reason: LossReason
    }

    /// The first line.
    case hello
    /// A job waits this long for its period, which its timeout does not limit.
    case waiting(id: Int64, Duration)
    case held(id: Int64, Grant, Deadline?)
    case renewed(id: Int64, Deadline)
    /// The owner has to stop its work, and then send `release`.
    case lost(id: Int64, ServeFailure)
    /// After `lost`: the locks are gone from the store, although the owner has not sent `release` yet.
    case released(id: Int64)
    /// The request is over. `isPending` says that the store has not confirmed the release yet.
    case ended(id: Int64, ServeFailure?, isPending: Bool = false)
    /// An `ended` without an error, with the answer as its further field.
    case answered(id: Int64, JSONValue.Member)
    /// A failure that ends no request: a bad line, or a failed start.
    case error(ServeFailure)
    case warning(String)

    var id: Int64? {
        switch self {
        case .held(let id, _, _), .renewed(let id, _), .lost(let id, _), .released(let id), .ended(let id, _, _): id
        case .waiting(let id, _), .answered(let id, _): id
        case .hello, .error, .warning: nil
        }
    }

    private var name: StaticString {
        switch self {
        case .hello: "hello"
        case .waiting: "waiting"
        case .held: "held"
        case .renewed: "renewed"
        case .lost: "lost"
        case .released: "released"
        case .ended, .answered: "ended"
        case .error: "error"
        case .warning: "warning"
        }
    }

    /// Writes the event as a line of JSON.
    func write(to line: inout JSONLineWriter) {
        line.begin(event: name)
        if let id { line.add("id", id: id) }
        switch self {
        case .hello:
            for member in Self.greeting { line.add(member) }
        case .waiting(_, let time):
            line.add("seconds", seconds: time / .seconds(1))
        case .held(_, let grant, let deadline):
            grant.write(to: &line)
            deadline?.write(to: &line)
        case .renewed(_, let deadline):
            deadline.write(to: &line)
        case .lost(_, let failure):
            failure.writeExplanation(to: &line)
        case .released:
            break
        case .ended(_, let failure, let isPending):
            failure?.write(to: &line)
            if isPending { line.add("pending", value: .boolean(true)) }
        case .answered(_, let answer):
            line.add(answer)
        case .error(let failure):
            failure.write(to: &line)
        case .warning(let message):
            line.add("message", text: printable(message))
        }
        line.end()
    }

    private static var greeting: [JSONValue.Member] {
        JSONValue.members([
            "protocol": .integer(1),
            "version": .string(VersionText.version),
            "ops": .array(ServeRequest.Operation.allCases.map { .string($0.rawValue) }),
        ])
    }
}

extension ServeEvent.Grant {
    fileprivate func write(to line: inout JSONLineWriter) {
        line.add("tokens", tokens: tokens)
        line.add("guard_tokens", tokens: guardTokens)
        if let resources { line.add("resources", value: .array(resources.map(JSONValue.string))) }
        line.add("period_start", text: periodStart)
        line.add("period_end", text: periodEnd)
    }
}

extension ServeEvent.Deadline {
    fileprivate func write(to line: inout JSONLineWriter) {
        line.add("deadline", seconds: seconds)
        line.add("reason", word: reason.protocolWord)
    }
}

extension ServeFailure {
    fileprivate func write(to line: inout JSONLineWriter) {
        line.add("error", word: kind)
        writeExplanation(to: &line)
        line.add("url_problem", text: urlProblem)
    }

    fileprivate func writeExplanation(to line: inout JSONLineWriter) {
        line.add("reason", text: reason)
        line.add("message", text: message)
    }
}
