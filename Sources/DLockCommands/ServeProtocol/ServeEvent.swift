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

    case hello
    case held(id: Int64, Grant, Deadline?)
    case renewed(id: Int64, Deadline)
    case lost(id: Int64, ServeFailure)
    case ended(id: Int64, ServeFailure?, isPending: Bool = false)
    case error(ServeFailure)

    var id: Int64? {
        switch self {
        case .held(let id, _, _), .renewed(let id, _), .lost(let id, _), .ended(let id, _, _): id
        case .hello, .error: nil
        }
    }

    var line: String { json.line + "\n" }

    private var json: JSONValue {
        switch self {
        case .hello:
            .object(["event": .string("hello"), "protocol": .integer(1), "version": .string(VersionText.version)])
        case .held(let id, let grant, let deadline):
            .object([
                "event": .string("held"),
                "id": .integer(id),
                "tokens": .array(grant.tokens.map { .string($0.description) }),
                "guard_tokens": .array(grant.guardTokens.map { .string($0.description) }),
                "resources": grant.resources.map { .array($0.map(JSONValue.string)) },
                "deadline": deadline.map { .number($0.seconds) },
                "reason": deadline.map { .string($0.reason.protocolWord) },
            ])
        case .renewed(let id, let deadline):
            .object([
                "event": .string("renewed"),
                "id": .integer(id),
                "deadline": .number(deadline.seconds),
                "reason": .string(deadline.reason.protocolWord),
            ])
        case .lost(let id, let failure):
            .object([
                "event": .string("lost"),
                "id": .integer(id),
                "reason": failure.reason.map { .string($0.protocolWord) },
                "message": .string(failure.message),
            ])
        case .ended(let id, let failure, let isPending):
            .object([
                "event": .string("ended"),
                "id": .integer(id),
                "error": failure.map { .string($0.kind) },
                "reason": failure?.reason.map { .string($0.protocolWord) },
                "message": failure.map { .string($0.message) },
                "pending": isPending ? .boolean(true) : nil,
            ])
        case .error(let failure):
            .object(["event": .string("error"), "error": .string(failure.kind), "message": .string(failure.message)])
        }
    }
}
