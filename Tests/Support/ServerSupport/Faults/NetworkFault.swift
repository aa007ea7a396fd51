import DistributedLocks
import TestSupport

/// What can happen to one request and its reply.
enum NetworkFault: CaseIterable, Sendable {
    /// The server does what was asked, and the connection ends before its reply.
    case replyLost
    /// The connection ends in the middle of the reply.
    case replyTorn
    /// The connection ends before the server has seen the request.
    case requestLost
    /// The connection ends while the request is on its way, which the server gets.
    case cutBehind
    /// The server does what was asked, and its reply comes after the request timeout.
    case replyLate
    /// The server gets the request after the request timeout.
    case requestLate

    /// One fault of each kind: the request is lost, the reply is lost, the reply is late.
    static let basic: [Self] = [.replyLost, .requestLost, .replyLate]

    /// How long a request may take in tests that are about that; others are patient, since a machine may be busy.
    static let shortTimeout = Duration.seconds(1)

    /// Whether the fault ends after the request timeout.
    var isLate: Bool { self == .replyLate || self == .requestLate }

    /// How long requests may take in a scene with this fault.
    var requestTimeout: Duration { isLate ? Self.shortTimeout : .seconds(20) }

    private func action<Wire>() -> ProxyRule<Wire>.Action {
        switch self {
        case .replyLost: .cutBeforeReply
        case .replyTorn: .cutReply(after: 11)
        case .requestLost: .swallow
        case .cutBehind: .cutAfterRequest
        case .replyLate: .holdReply
        case .requestLate: .holdRequest
        }
    }

    /// Lets it happen to the first request that matches.
    ///
    /// - Parameters:
    ///   - scene: Where.
    ///   - time: How late it is, if it is late; somewhat more than the request timeout if `nil`.
    ///   - matches: Which request.
    ///   - body: What sends that request.
    /// - Returns: What became of the body; it is awaited after what is late has been let go.
    /// - Throws: If there is no such request.
    @discardableResult
    func strike<Place: Scene, Value: Sendable>(
        in scene: Place,
        lateBy time: Duration? = nil,
        _ matches: @escaping Place.Match,
        during body: @escaping @Sendable () async throws -> Value
    ) async throws -> Result<Value, any Error> {
        let rule = scene.proxy.when(action(), matches)
        let isOver = Latch<Void>()
        let task = Task {
            defer { isOver.open(()) }
            return try await body()
        }
        try await rule.happened()
        if isLate {
            let connections = scene.proxy.acceptedCount
            try await Task.sleep(for: time ?? Self.shortTimeout * 5 / 4)
            // The client's timer may be late as well on a busy machine.
            try await waitUntil("the client's next connection, or its answer") {
                scene.proxy.acceptedCount > connections || isOver.current != nil
            }
            rule.letGo()
        }
        return await task.result
    }
}

extension Scene {
    /// Lets a fault strike the next request of a kind; see ``NetworkFault/strike(in:lateBy:_:during:)``.
    @discardableResult
    func strike<Value: Sendable>(
        _ fault: NetworkFault,
        _ kind: RequestKind,
        during body: @escaping @Sendable () async throws -> Value
    ) async throws -> Result<Value, any Error> {
        try await fault.strike(in: self, Target.requests(kind), during: body)
    }
}
