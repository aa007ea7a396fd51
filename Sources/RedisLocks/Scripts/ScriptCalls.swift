import DistributedLocks
import NetworkSupport

/// Sends requests for scripts to their servers. It throws ``RequestFailure``, ``RESPError`` and `LockError`.
final class ScriptCalls: Sendable {
    /// An answer, and what it answers.
    struct Reply<Answer: Sendable>: Sendable {
        let value: Answer
        /// The time just before the request was sent.
        let sent: LeaseClock.Instant
        let connection: RedisConnection
    }

    let configuration: RedisConfiguration
    /// The clock of deadlines.
    let clock: LeaseClock
    let router: any SlotRouter
    let restrictions: ServerRestrictions

    init(
        configuration: RedisConfiguration,
        clock: LeaseClock,
        router: any SlotRouter,
        _ restrictions: ServerRestrictions
    ) {
        self.configuration = configuration
        self.clock = clock
        self.router = router
        self.restrictions = restrictions
    }

    /// The request timeout from now.
    var standardDeadline: LeaseClock.Instant { clock.now.advanced(by: configuration.requestTimeout) }

    func keys(of name: LockName) throws(LockError) -> LockKeys {
        try LockKeys(name, prefix: configuration.keyPrefix, isClustered: configuration.topology == .cluster)
    }

    /// The slot of ``keys(of:)``.
    func slot(of name: LockName) -> Int {
        configuration.topology == .cluster ? HashSlot.of(configuration.keyPrefix.utf8 + name.bytes) : 0
    }

    /// Runs a request until it has an answer, or the deadline has passed; by default that is the request timeout.
    func run<Request: RoutedRequest>(
        _ request: Request,
        until limit: LeaseClock.Instant? = nil
    ) async throws -> Reply<Request.Answer> {
        let options = request.options
        while true {
            let deadline = limit ?? standardDeadline
            let (value, pending, connection) = try await route(to: request.keys.slot, options, until: deadline) {
                let pending = PendingRequest(
                    $0.route.preface(isWatching: options.contains(.watching)),
                    call: request.addressed(to: $0.target),
                    isKnown: $0.route.isKnown,
                    batch: $0.route.mayBatch ? request.batch : nil,
                    deadline: deadline,
                    sent: clock.now,
                    silenceLimit: request.silenceLimit
                )
                $0.target.client.send(pending, on: $0.connection)
                if let read = request.trackedRead {
                    let commands = $0.route.preface(isWatching: true) + [read]
                    $0.target.client.send(
                        PendingRequest(commands, deadline: deadline, sent: pending.sent),
                        on: $0.connection
                    )
                }
                let value = try await pending.reply()
                try $0.check(value, to: request.script)
                return (value, pending, $0.connection)
            }
            let rest = options.contains(.handsOver) && value.elements != nil ? HandOverReply(value) : nil
            let inspected = pending.inspected.flatMap { $0.answer as? Request.Answer }
            guard let answer = inspected ?? request.read(rest?.answer ?? value) else {
                throw malformedReply(to: request.script.name)
            }
            if let rest { await finishHandOver(of: request.keys, after: rest) }
            if rest?.isUnfinished == true, request.isObstructed(answer) { continue }
            return Reply(value: answer, sent: pending.sent, connection: connection)
        }
    }

    /// The loop behind scripts, heartbeats and plain commands. It follows a slot to other servers, and retries wherever
    /// that is certainly harmless. `send` makes one attempt, and throws the error in its reply.
    @inline(always)
    func route<Value>(
        to slot: Int,
        _ options: RequestOptions,
        until deadline: LeaseClock.Instant,
        _ send: (RouteAttempt) async throws -> Value
    ) async throws -> Value {
        var route = Route(slot: slot)
        while true {
            do {
                let known = route.detour ?? router.target(for: slot)
                let current = known?.client.current
                if current == nil, options.contains(.immediate) {
                    known?.client.start()
                    throw RequestFailure.notSent("there is no connection")
                }
                let wait = ConnectionWait.usual(until: deadline)
                let target = if let known { known } else { try await router.connectedTarget(for: slot, wait) }
                route.last = target.node
                let connection = if let current { current } else { try await target.client.connection(wait) }
                do {
                    return try await send(RouteAttempt(route: route, target: target, connection: connection))
                } catch let failure as RequestFailure where options.allowRetry(after: failure) && clock.now < deadline {
                    target.client.retire(connection)
                }
            } catch let error as RESPError where error.code == "NOSCRIPT" && route.isKnown {
                route.isKnown = false
            } catch let error as RESPError where error.isCrossSlot {
                restrictions.noteShards()
                // It may have been part of a batch.
                guard options.contains(.batchable), !route.isAlone else { throw error }
                route.isAlone = true
            } catch {
                try await router.reroute(&route, after: error, until: deadline)
            }
        }
    }

    /// Uncontended requests with the same key can share a call.
    func batchKey(of keys: LockKeys, _ mode: LockMode) -> ScriptBatch.Key {
        guard mode == .exclusive else { return ScriptBatch.Key(script: .share, slot: keys.slot, lock: keys.lock) }
        return ScriptBatch.Key(script: .free, slot: restrictions.group(of: keys))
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

    /// Throws the error in a reply. A server that has become a replica is left: another address, or the
    /// same name a moment later, may lead to the server that can be written to.
    func check(_ reply: RESPValue, to script: Script) throws(RESPError) {
        guard case .error(let text) = reply else { return }
        let error = text.insideScript
        if error.isReadOnly { target.client.abandon(connection) }
        // Redis names only the line of a command that it does not know, or does not allow.
        guard error.code == "ERR", let line = text.scriptLine else { throw error }
        let commands = script.commands(inLine: line).joined(separator: " or ")
        guard !commands.isEmpty else { throw error }
        throw RESPError(code: error.code, message: "\(error.message) (the command \(commands))", isInsideScript: true)
    }
}
