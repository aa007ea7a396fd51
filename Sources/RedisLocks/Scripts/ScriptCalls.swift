import DistributedLocks
import NetworkSupport

/// Sends requests for scripts to their servers. It throws ``RequestFailure``, ``RESPError`` and `LockError`.
///
/// An attempt has three synchronous steps: choose a connection, send, and decide on a retry. As a rule a request
/// suspends only for its reply.
final class ScriptCalls: Sendable {
    /// An answer, and what it answers.
    struct Reply<Answer: Sendable>: Sendable {
        let value: Answer
        /// The time just before the request was sent.
        let sent: LeaseClock.Instant
        let connection: RedisConnection

        fileprivate func with<Other>(_ value: Other) -> Reply<Other> {
            Reply<Other>(value: value, sent: sent, connection: connection)
        }
    }

    let configuration: RedisConfiguration
    /// The clock of deadlines.
    let clock: LeaseClock
    let router: any SlotRouter
    let restrictions: ServerRestrictions
    /// The router whose servers have the restart guards; `nil` without a restart grace.
    let guardedRouter: (any SlotRouter)?
    let outage = RecentOutage()
    private let isClustered: Bool

    init(
        configuration: RedisConfiguration,
        clock: LeaseClock,
        router: any SlotRouter,
        _ restrictions: ServerRestrictions,
        guardedBy guardedRouter: (any SlotRouter)?
    ) {
        self.configuration = configuration
        self.clock = clock
        self.router = router
        self.restrictions = restrictions
        self.guardedRouter = guardedRouter
        isClustered = configuration.topology == .cluster
    }

    /// The request timeout from now.
    var standardDeadline: LeaseClock.Instant { clock.now.advanced(by: configuration.requestTimeout) }

    func keys(of name: LockName) throws(LockError) -> LockKeys {
        try LockKeys(name, prefix: configuration.keyPrefix, isClustered: isClustered)
    }

    /// The store checks a name before its claim gets a record.
    func keys(of record: ClaimRecord) -> LockKeys {
        LockKeys(checked: record.name, prefix: configuration.keyPrefix, isClustered: isClustered)
    }

    /// The slot of the keys of a name.
    func slot(of name: LockName) -> Int {
        isClustered ? LockKeys(checked: name, prefix: configuration.keyPrefix, isClustered: true).slot : 0
    }

    func slot(of record: ClaimRecord) -> Int { isClustered ? keys(of: record).slot : 0 }

    /// The name whose lock has this key; `nil` if there is none.
    func name(of key: KeyBytes) -> LockName? {
        let prefix = configuration.keyPrefix.utf8
        guard key.bytes.starts(with: prefix) else { return nil }
        return try? LockName(bytes: key.bytes.dropFirst(prefix.count))
    }

    /// Runs a request until it has an answer, or the deadline has passed; by default that is the request timeout.
    func run<Request: RoutedRequest>(
        _ request: Request,
        until limit: LeaseClock.Instant? = nil
    ) async throws -> Reply<Request.Answer> {
        let options = request.options
        while true {
            let deadline = limit ?? standardDeadline
            let reply = try await route(to: request.slot, options, until: deadline) { attempt in
                // Whatever the check finds, a release has to be sent. It then hands nothing over.
                if options.contains(.awaitsCheck) { try? await attempt.settle(until: deadline) }
                try request.turn?.beginAttempt(on: Int(bitPattern: ObjectIdentifier(attempt.connection)))
                let pending = send(request, attempt, until: deadline)
                let value = try await pending.reply()
                try attempt.check(value, to: request.script)
                return Reply(value: value, sent: pending.sent, connection: attempt.connection)
            }
            guard options.contains(.handsOver), case .array = reply.value else {
                return reply.with(try read(reply.value, to: request))
            }
            let handOver = HandOverReply(reply.value)
            let answer = try read(handOver.answer, to: request)
            await finishHandOver(of: request.keys, after: handOver)
            if !handOver.isUnfinished || !request.isObstructed(answer) { return reply.with(answer) }
        }
    }

    /// Runs a request without a task. Where ``run(_:until:)`` would wait for anything but a reply, it ends with the
    /// error.
    func start(_ request: some PromptRequest) {
        start(request, on: Route(slot: request.slot), until: standardDeadline)
    }

    private func start(_ request: some PromptRequest, on route: Route, until deadline: LeaseClock.Instant) {
        guard let attempt = presentAttempt(on: route) else { return request.failed(Self.noConnection) }
        send(request, attempt, until: deadline) { [self] result in
            do {
                let reply = try result.get()
                try attempt.check(reply, to: request.script)
                request.answered(try read(reply, to: request))
            } catch {
                guard let next = retry(attempt, after: error, request.options, until: deadline) else {
                    return request.failed(error)
                }
                start(request, on: next, until: deadline)
            }
        }
    }

    /// The loop behind scripts, heartbeats and plain commands. It follows a slot to other servers, and retries wherever
    /// that is certainly harmless. `send` makes one attempt, and throws the error in its reply.
    @inline(__always)
    func route<Value>(
        to slot: Int,
        _ options: RequestOptions,
        until deadline: LeaseClock.Instant,
        _ send: (RouteAttempt) async throws -> Value
    ) async throws -> Value {
        var route = Route(slot: slot)
        while true {
            let present = presentAttempt(on: route)
            let attempt = if let present { present } else { try await connect(route, options, until: deadline) }
            do {
                return try await send(attempt)
            } catch {
                route = try await nextRoute(after: attempt, error, options, until: deadline)
            }
        }
    }

    private static let noConnection = RequestFailure.notSent("there is no connection")

    /// The next attempt, if there is a connection for it.
    private func presentAttempt(on route: Route) -> RouteAttempt? {
        guard let target = route.detour ?? router.target(for: route.slot) else { return nil }
        guard let connection = target.client.current else { return nil }
        return RouteAttempt(route: route, target: target, connection: connection)
    }

    /// The next attempt, as soon as there is a connection for it.
    private func connect(_ route: Route, _ options: RequestOptions, until deadline: LeaseClock.Instant) async throws
        -> RouteAttempt
    {
        let wait = ConnectionWait.usual(until: deadline)
        var route = route
        while true {
            let known = route.detour ?? router.target(for: route.slot)
            if options.contains(.immediate) {
                known?.client.start()
                throw Self.noConnection
            }
            do {
                let target = if let known { known } else { try await router.connectedTarget(for: route.slot, wait) }
                route.last = target
                return RouteAttempt(route: route, target: target, connection: try await target.client.connection(wait))
            } catch {
                try await router.reroute(&route, after: error, until: deadline)
            }
        }
    }

    @discardableResult
    private func send(
        _ request: some RoutedRequest,
        _ attempt: RouteAttempt,
        until deadline: LeaseClock.Instant,
        onEnd: PendingRequest.Ending? = nil
    ) -> PendingRequest {
        let now = clock.now
        let pending = PendingRequest(
            attempt.route.preface(isWatching: request.options.contains(.watching)),
            call: request,
            trailer: trailer(of: request.script, attempt, at: now),
            isKnown: attempt.route.isKnown,
            batch: attempt.route.mayBatch ? request.batch : nil,
            salt: attempt.target.salt,
            deadline: deadline,
            sent: now,
            silenceLimit: request.silenceLimit,
            onEnd: onEnd
        )
        let client = attempt.target.client
        client.send(pending, on: attempt.connection)
        if let read = request.trackedRead {
            let commands = attempt.route.preface(isWatching: true) + [read]
            client.send(PendingRequest(commands, deadline: deadline, sent: pending.sent), on: attempt.connection)
        }
        return pending
    }

    private func read<Request: RoutedRequest>(_ reply: RESPValue, to request: Request) throws -> Request.Answer {
        guard let answer = request.read(reply) else { throw malformedReply(to: request.script.name) }
        return answer
    }

    /// The route for an immediate retry; `nil` if the error allows none.
    private func retry(
        _ attempt: RouteAttempt,
        after error: any Error,
        _ options: RequestOptions,
        until deadline: LeaseClock.Instant
    ) -> Route? {
        var route = attempt.route
        route.last = attempt.target
        switch error {
        case let failure as RequestFailure where options.allowRetry(after: failure) && clock.now < deadline:
            attempt.target.client.retire(attempt.connection)
        case let error as RESPError where error.code == "NOSCRIPT" && route.isKnown:
            route.isKnown = false
        case let error as RESPError where error.isCrossSlot:
            restrictions.noteShards()
            // It may have been part of a batch.
            guard options.contains(.batchable), !route.isAlone else { return nil }
            route.isAlone = true
        default:
            return nil
        }
        return route
    }

    /// The route for a retry, perhaps after a pause. Throws the error if it is final.
    private func nextRoute(
        after attempt: RouteAttempt,
        _ error: any Error,
        _ options: RequestOptions,
        until deadline: LeaseClock.Instant
    ) async throws -> Route {
        if let route = retry(attempt, after: error, options, until: deadline) { return route }
        var route = attempt.route
        route.last = attempt.target
        try await router.reroute(&route, after: error, until: deadline)
        return route
    }

    /// Uncontended requests with the same key can share a call.
    func batchKey(of record: ClaimRecord) -> ScriptBatch.Key {
        guard case .exclusive = record.mode else {
            return ScriptBatch.Key(script: .share, slot: slot(of: record), lock: record.name)
        }
        return ScriptBatch.Key(script: .free, slot: restrictions.hasShards ? keys(of: record).shard : slot(of: record))
    }

    func malformedReply(to request: String) -> LockError {
        let reason = "the answer to \(request) is malformed; is there a proxy in between?"
        return .storeFailed(store: configuration.label, reason: reason)
    }
}

/// Where one attempt of a request goes.
struct RouteAttempt {
    let route: Route
    let target: RouteTarget
    let connection: RedisConnection

    /// Waits for the server's check for lost locks, if it needs one. The node of a detour may have no slot for a mark.
    func settle(until deadline: LeaseClock.Instant) async throws {
        guard route.detour == nil else { return }
        do {
            try await target.restartGuard?.settle(on: connection, until: deadline)
        } catch let error as RESPError where error.isReadOnly {
            target.client.abandon(connection)
            throw error
        }
    }

    /// Throws the error in a reply. A server that has become a replica is left: another address, or the
    /// same name a moment later, may lead to the server that can be written to.
    func check(_ reply: RESPValue, to script: @autoclosure () -> Script) throws(RESPError) {
        guard case .error(let text) = reply else { return }
        let error = text.insideScript
        if error.isReadOnly { target.client.abandon(connection) }
        // Redis names only the line of a command that it does not know, or does not allow.
        guard error.code == "ERR", let line = text.scriptLine else { throw error }
        let commands = script().commands(inLine: line).joined(separator: " or ")
        guard !commands.isEmpty else { throw error }
        throw RESPError(code: error.code, message: "\(error.message) (the command \(commands))", isInsideScript: true)
    }
}
