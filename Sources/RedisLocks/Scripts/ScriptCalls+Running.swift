import DistributedLocks
import NetworkSupport

extension ScriptCalls {
    /// Adds the keys and arguments of a script, for a connection and the salt of its server. On a detour that server
    /// is only taking the slot over.
    typealias Parameters = ((connection: RedisConnection, salt: UInt64, isDetour: Bool), inout RedisCommand) -> Void

    /// How long a server may be silent before another connection has to be made, so that leases are still renewed in
    /// time, and waiters miss less than three heartbeats.
    func silenceLimit(for leases: [Duration]) -> Duration {
        let shortest = min(leases.min() ?? .seconds(20), .seconds(20))
        return min(max(shortest / 4, .milliseconds(500)), configuration.requestTimeout * 2)
    }

    /// The request timeout from now.
    var standardDeadline: LeaseClock.Instant { clock.now.advanced(by: configuration.requestTimeout) }

    /// Runs a script that may hand a lock over, and goes on with the hand-over if one call was not enough.
    ///
    /// `isObstructed` says whether an answer means that waiters are in the way. All of them may have been dead, so the
    /// script then runs once more after the hand-over.
    func handOver<Answer: Sendable>(
        _ script: Script,
        _ keys: LockKeys,
        until deadline: LeaseClock.Instant? = nil,
        isRepeatable: Bool = false,
        inspect: PendingRequest.Inspection? = nil,
        fitness: () -> ScriptBatch.Fitness? = { nil },
        read: (RESPValue) -> Answer?,
        isObstructed: (Answer) -> Bool = { _ in false },
        _ addParameters: Parameters
    ) async throws -> Reply<Answer> {
        while true {
            var isUnfinished = false
            let reply = try await run(
                script,
                keys: 4,
                in: keys.slot,
                until: deadline,
                isRepeatable: isRepeatable,
                inspect: inspect,
                fitness: fitness,
                read: { value in
                    let reply = HandOverReply(value)
                    isUnfinished = reply.isUnfinished
                    return read(reply.answer)
                }
            ) { destination, command in
                command.append(keys)
                addParameters(destination, &command)
            }
            guard isUnfinished else { return reply }
            await finishHandOver(of: keys)
            guard isObstructed(reply.value) else { return reply }
        }
    }

    /// Runs a script, by its SHA-1 if the server knows it. The script follows its slot to other servers.
    func run<Answer: Sendable>(
        _ script: Script,
        keys: Int,
        in slot: Int,
        until deadline: LeaseClock.Instant? = nil,
        isWatching: Bool = false,
        isRepeatable: Bool = false,
        silenceLimit: Duration? = nil,
        inspect: PendingRequest.Inspection? = nil,
        fitness: () -> ScriptBatch.Fitness? = { nil },
        read: (RESPValue) -> Answer?,
        _ addParameters: Parameters
    ) async throws -> Reply<Answer> {
        let deadline = deadline ?? standardDeadline
        var (route, isKnown) = (Route(slot: slot), true)
        while true {
            do {
                let target =
                    if let known = route.detour ?? router.target(for: slot) {
                        known
                    } else {
                        try await router.connectedTarget(for: slot, .usual(until: deadline))
                    }
                route.last = target.node
                let reply = try await target.client.send(
                    until: deadline,
                    isRepeatable: isRepeatable,
                    silenceLimit: silenceLimit,
                    inspect: inspect,
                    fitness: { [isPlain = isKnown && route.detour == nil] in isPlain ? fitness() : nil }
                ) { connection in
                    var command = script.command(keys: keys, isKnown: isKnown)
                    addParameters((connection, target.salt, route.detour != nil), &command)
                    return route.commands(command, isWatching: isWatching)
                }
                try check(reply.value, on: reply.connection, of: target.client)
                guard let answer = read(reply.value) else { throw malformedReply(to: script.name) }
                return Reply(value: answer, sent: reply.sent, connection: reply.connection)
            } catch let error as RESPError where error.code == "NOSCRIPT" && isKnown {
                isKnown = false
            } catch {
                try await router.reroute(&route, after: error, until: deadline)
            }
        }
    }

    /// Throws the error in the reply to a script. A server that has become a replica is left: another address, or the
    /// same name a moment later, may lead to the server that can be written to.
    func check(_ reply: RESPValue, on connection: RedisConnection, of client: RedisClient) throws(RESPError) {
        guard case .error(let text) = reply else { return }
        let error = text.insideScript
        if error.isReadOnly { client.abandon(connection) }
        throw error
    }

    func malformedReply(to request: String) -> LockError {
        let reason = "the answer to \(request) is malformed; is there a proxy in between?"
        return .storeFailed(store: configuration.label, reason: reason)
    }
}
