import DistributedLocks

/// One line of JSON from `dlock serve` to its "owner", the process for which it holds locks. An `id` is that of the
/// owner's request. The events of one request come in the order of the cases below, and `ended` comes exactly once.
/// docs/reference/serve.md has the protocol.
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

    /// The first line. `isDefaultStore` says that no store was named. `lifetime` is that of the store's leases.
    case hello(isDefaultStore: Bool, lifetime: StoreCapabilities.Lifetime)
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

    /// The event as a line of JSON. Only texts that may need escapes go through ``JSONValue``, which is too slow to use
    /// for the two events that every lock causes.
    var line: String {
        switch self {
        case .hello(let isDefaultStore, let lifetime):
            Self.helloLine(isDefaultStore: isDefaultStore, lifetime: lifetime)
        case .waiting(let id, let time):
            #"{"event":"waiting","id":\#(id),"seconds":\#(time / .seconds(1))}\#n"#
        case .held(let id, let grant, let deadline):
            #"{"event":"held","id":\#(id)\#(grant.fields)\#(deadline?.fields ?? "")}\#n"#
        case .renewed(let id, let deadline):
            #"{"event":"renewed","id":\#(id)\#(deadline.fields)}\#n"#
        case .lost(let id, let failure):
            #"{"event":"lost","id":\#(id)\#(failure.explanation)}\#n"#
        case .released(let id):
            #"{"event":"released","id":\#(id)}\#n"#
        case .ended(let id, let failure, isPending: false):
            #"{"event":"ended","id":\#(id)\#(failure?.fields ?? "")}\#n"#
        case .ended(let id, let failure, isPending: true):
            #"{"event":"ended","id":\#(id)\#(failure?.fields ?? ""),"pending":true}\#n"#
        case .answered(let id, let answer):
            #"{"event":"ended","id":\#(id),"\#(answer.name)":\#(answer.value.line)}\#n"#
        case .error(let failure):
            #"{"event":"error"\#(failure.fields)}\#n"#
        case .warning(let message):
            #"{"event":"warning"\#(field("message", printable(message)))}\#n"#
        }
    }

    private static func helloLine(isDefaultStore: Bool, lifetime: StoreCapabilities.Lifetime) -> String {
        var sessionSeconds: JSONValue?
        if case .session(let timeout) = lifetime {
            sessionSeconds = .integer(Int64((timeout / .seconds(1)).rounded(.up)))
        }
        let hello = JSONValue.object([
            "event": .string("hello"),
            "protocol": .integer(1),
            "version": .string(VersionText.version),
            "default_store": isDefaultStore ? .boolean(true) : nil,
            "session_seconds": sessionSeconds,
            "ops": .array(ServeRequest.Operation.allCases.map { .string($0.rawValue) }),
        ])
        return hello.line + "\n"
    }
}

// Each field begins with its comma.

private func field(_ name: String, _ text: String?) -> String {
    guard let text else { return "" }
    return #","\#(name)":\#(JSONValue.string(text).line)"#
}

extension ServeEvent.Grant {
    fileprivate var fields: String {
        var fields = #","tokens":[\#(list(tokens))],"guard_tokens":[\#(list(guardTokens))]"#
        if let resources { fields += #","resources":"# + JSONValue.array(resources.map(JSONValue.string)).line }
        fields += field("period_start", periodStart)
        fields += field("period_end", periodEnd)
        return fields
    }

    private func list(_ tokens: [FencingToken]) -> String {
        tokens.map { "\"\($0.rawValue)\"" }.joined(separator: ",")
    }
}

extension ServeEvent.Deadline {
    fileprivate var fields: String { #","deadline":\#(seconds),"reason":"\#(reason.protocolWord)""# }
}

extension ServeFailure {
    fileprivate var fields: String { field("error", kind) + explanation + field("url_problem", urlProblem) }
    fileprivate var explanation: String { field("reason", reason) + field("message", message) }
}
