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

    /// Runs a request until it has an answer, or the deadline has passed; by default that is the request timeout.
    ///
    /// The request follows its slot to other servers, and is retried wherever that is certainly harmless.
    func run<Request: RoutedRequest>(
        _ request: Request,
        until limit: LeaseClock.Instant? = nil
    ) async throws -> Reply<Request.Answer> {
        var (request, route, options) = (request, Route(slot: request.keys.slot), request.options)
        var deadline = limit ?? standardDeadline
        while true {
            do {
                let target =
                    if let known = route.detour ?? router.target(for: route.slot) {
                        known
                    } else {
                        try await router.connectedTarget(for: route.slot, .usual(until: deadline))
                    }
                route.last = target.node
                let client = target.client
                let connection =
                    if let current = client.current { current } else {
                        try await client.connection(.usual(until: deadline))
                    }
                request.prepare(for: target)
                let pending = makePending(request, route, options, until: deadline)
                client.send(pending, on: connection)
                let value: RESPValue
                do throws(RequestFailure) {
                    value = try await pending.reply()
                } catch {
                    let isHarmless = error.wasNotCarriedOut || options.contains(.repeatable) && error.wasCutOff
                    guard isHarmless, clock.now < deadline else { throw error }
                    client.retire(connection)
                    continue
                }
                try check(value, to: request.script, on: connection, of: client)
                let rest = options.contains(.handsOver) && value.elements != nil ? HandOverReply(value) : nil
                let inspected = pending.inspected.flatMap { $0 as? Request.Answer }
                guard let answer = inspected ?? request.read(rest?.answer ?? value) else {
                    throw malformedReply(to: request.script.name)
                }
                if let rest { await finishHandOver(of: request.keys, after: rest) }
                guard rest?.isUnfinished == true, request.isObstructed(answer) else {
                    return Reply(value: answer, sent: pending.sent, connection: connection)
                }
                (route, deadline) = (Route(slot: route.slot), limit ?? standardDeadline)
            } catch let error as RESPError where error.code == "NOSCRIPT" && route.isKnown {
                route.isKnown = false
            } catch let error as RESPError where error.isCrossSlot {
                restrictions.noteShards()
                // It may have been part of a batch.
                guard options.remove(.batchable) != nil else { throw error }
            } catch {
                try await router.reroute(&route, after: error, until: deadline)
            }
        }
    }

    private func makePending(
        _ request: some RoutedRequest,
        _ route: Route,
        _ options: RequestOptions,
        until deadline: LeaseClock.Instant
    ) -> PendingRequest {
        PendingRequest(
            route.preface(isWatching: options.contains(.watching)),
            call: request,
            isKnown: route.isKnown,
            batch: options.contains(.batchable) && route.detour == nil ? batchKey(of: request.keys) : nil,
            deadline: deadline,
            sent: clock.now,
            silenceLimit: request.silenceLimit
        )
    }

    /// Uncontended requests with the same key can share a call.
    func batchKey(of keys: LockKeys) -> ScriptBatch.Key {
        ScriptBatch.Key(script: .free, slot: restrictions.group(of: keys))
    }

    /// How long a server may be silent before another connection has to be made, so that leases are still renewed in
    /// time, and waiters miss less than three heartbeats.
    func silenceLimit(for leases: [Duration]) -> Duration {
        let shortest = min(leases.min() ?? .seconds(20), .seconds(20))
        return min(max(shortest / 4, .milliseconds(500)), configuration.requestTimeout * 2)
    }

    /// Throws the error in a reply. A server that has become a replica is left: another address, or the
    /// same name a moment later, may lead to the server that can be written to.
    func check(
        _ reply: RESPValue,
        to script: Script,
        on connection: RedisConnection,
        of client: RedisClient
    ) throws(RESPError) {
        guard case .error(let text) = reply else { return }
        let error = text.insideScript
        if error.isReadOnly { client.abandon(connection) }
        // Redis names only the line of a command that it does not know, or does not allow.
        guard error.code == "ERR", let line = text.scriptLine else { throw error }
        let commands = script.commands(inLine: line).joined(separator: " or ")
        guard !commands.isEmpty else { throw error }
        throw RESPError(code: error.code, message: "\(error.message) (the command \(commands))", isInsideScript: true)
    }

    func malformedReply(to request: String) -> LockError {
        let reason = "the answer to \(request) is malformed; is there a proxy in between?"
        return .storeFailed(store: configuration.label, reason: reason)
    }
}

extension Duration {
    /// Whole milliseconds, rounded up.
    var milliseconds: Int64 {
        let (seconds, attoseconds) = components
        return seconds * 1_000 + (attoseconds + 999_999_999_999_999) / 1_000_000_000_000_000
    }

    /// The same for an expiry: ten years at most, since a server refuses much longer ones.
    var expiryMilliseconds: Int64 { min(self, .seconds(315_360_000)).milliseconds }
}
