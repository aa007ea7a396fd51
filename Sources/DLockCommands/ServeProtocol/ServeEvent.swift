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

    /// Enough for an ordinary `held`.
    private static let usualMembers = 6

    var id: Int64? {
        switch self {
        case .held(let id, _, _), .renewed(let id, _), .lost(let id, _), .released(let id), .ended(let id, _, _): id
        case .waiting(let id, _), .answered(let id, _): id
        case .hello, .error, .warning: nil
        }
    }

    private var name: String {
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

    /// Appends the event as a line of JSON.
    func write(to bytes: inout [UInt8]) {
        // Every lock causes two events, so their members share one allocation.
        var members: [JSONValue.Member] = []
        members.reserveCapacity(Self.usualMembers)
        members.add(["event": .string(name), "id": id.map(JSONValue.integer)])
        addDetails(to: &members)
        JSONValue.object(members).write(to: &bytes)
        bytes.append(UInt8(ascii: "\n"))
    }

    private func addDetails(to members: inout [JSONValue.Member]) {
        switch self {
        case .hello:
            members.add([
                "protocol": .integer(1),
                "version": .string(VersionText.version),
                "ops": .array(ServeRequest.Operation.allCases.map { .string($0.rawValue) }),
            ])
        case .waiting(_, let time):
            members.add(["seconds": .number(time / .seconds(1))])
        case .held(_, let grant, let deadline):
            grant.add(to: &members)
            deadline?.add(to: &members)
        case .renewed(_, let deadline):
            deadline.add(to: &members)
        case .lost(_, let failure):
            failure.addExplanation(to: &members)
        case .released:
            break
        case .ended(_, let failure, let isPending):
            failure?.add(to: &members)
            members.add(["pending": isPending ? .boolean(true) : nil])
        case .answered(_, let answer):
            members.append(answer)
        case .error(let failure):
            failure.add(to: &members)
        case .warning(let message):
            members.add(["message": .string(printable(message))])
        }
    }
}

extension ServeEvent.Grant {
    fileprivate func add(to members: inout [JSONValue.Member]) {
        members.add([
            "tokens": Self.decimalStrings(tokens),
            "guard_tokens": Self.decimalStrings(guardTokens),
            "resources": resources.map { .array($0.map(JSONValue.string)) },
            "period_start": periodStart.map(JSONValue.string),
            "period_end": periodEnd.map(JSONValue.string),
        ])
    }

    /// A number in JavaScript has only 53 bits.
    private static func decimalStrings(_ tokens: [FencingToken]) -> JSONValue {
        .array(tokens.map { .string(String($0.rawValue)) })
    }
}

extension ServeEvent.Deadline {
    fileprivate func add(to members: inout [JSONValue.Member]) {
        members.add(["deadline": .number(seconds), "reason": .string(reason.protocolWord)])
    }
}

extension ServeFailure {
    fileprivate func add(to members: inout [JSONValue.Member]) {
        members.add(["error": .string(kind)])
        addExplanation(to: &members)
        members.add(["url_problem": urlProblem.map(JSONValue.string)])
    }

    fileprivate func addExplanation(to members: inout [JSONValue.Member]) {
        members.add(["reason": reason.map(JSONValue.string), "message": .string(message)])
    }
}
