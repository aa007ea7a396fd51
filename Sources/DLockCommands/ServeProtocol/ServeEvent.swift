import DistributedLocks

/// One line to the owner of `dlock serve`.
enum ServeEvent: Equatable, Sendable {
    struct Grant: Equatable, Sendable {
        let tokens: [FencingToken]
        let guardTokens: [FencingToken]
        /// `nil` outside a pool.
        let resources: [String]?
    }

    struct Deadline: Equatable, Sendable {
        /// On the owner's clock.
        let seconds: Double
        let reason: LossReason
    }

    case hello(isDefaultStore: Bool)
    case held(id: Int64, Grant, Deadline?)
    case renewed(id: Int64, Deadline)
    case lost(id: Int64, ServeFailure)
    case released(id: Int64)
    case ended(id: Int64, ServeFailure?, isPending: Bool = false)
    case error(ServeFailure)

    var id: Int64? {
        switch self {
        case .held(let id, _, _), .renewed(let id, _), .lost(let id, _), .released(let id), .ended(let id, _, _): id
        case .hello, .error: nil
        }
    }

    /// Only what may need escapes goes through ``JSONValue``, which is slow for two events of each lock.
    var line: String {
        switch self {
        case .hello(isDefaultStore: false):
            #"{"event":"hello","protocol":1,"version":"\#(VersionText.version)"}\#n"#
        case .hello(isDefaultStore: true):
            #"{"event":"hello","protocol":1,"version":"\#(VersionText.version)","default_store":true}\#n"#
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
        case .error(let failure):
            #"{"event":"error"\#(failure.fields)}\#n"#
        }
    }
}

// Each field begins with its comma.

extension ServeEvent.Grant {
    fileprivate var fields: String {
        let fields = #","tokens":[\#(list(tokens))],"guard_tokens":[\#(list(guardTokens))]"#
        guard let resources else { return fields }
        return fields + #","resources":"# + JSONValue.array(resources.map(JSONValue.string)).line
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

    private func field(_ name: String, _ text: String?) -> String {
        guard let text else { return "" }
        return #","\#(name)":\#(JSONValue.string(text).line)"#
    }
}
