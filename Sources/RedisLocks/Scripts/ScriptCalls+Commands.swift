import DistributedLocks
import NetworkSupport

extension ScriptCalls {
    /// Sends plain commands to the server of a slot, pipelined. They have to be safe to repeat.
    ///
    /// - Returns: A reply to each, which may be an error.
    /// - Throws: ``RequestFailure``, `LockError`; ``RESPError`` if the server cannot answer at all now.
    func replies(to commands: [RedisCommand], beside slot: Int) async throws -> [RESPValue] {
        var replies: [RESPValue] = []
        for batch in commands.batches(of: min(1_000, max(1, configuration.limits.outstandingRequests / 2))) {
            let deadline = standardDeadline
            replies += try await route(to: slot, .repeatable, until: deadline) {
                try await send(batch, on: $0.connection, until: deadline)
            }
        }
        return replies
    }

    /// The same on one connection, without a retry.
    func replies(to commands: [RedisCommand], on connection: RedisConnection) async throws -> [RESPValue] {
        try await send(commands, on: connection, until: standardDeadline)
    }

    /// Waits until replicas have confirmed the writes of a connection.
    ///
    /// - Returns: How many have confirmed.
    /// - Throws: Also if the connection has ended: `WAIT` counts only the writes of its own connection.
    func wait(for replicas: Int, timeout: Duration, on connection: RedisConnection) async throws -> Int {
        let command = RedisCommand("WAIT", "\(replicas)", "\(max(1, timeout.milliseconds))")
        let request = PendingRequest([command], deadline: standardDeadline.advanced(by: timeout), sent: clock.now)
        connection.send(request)
        let value: RESPValue
        do {
            value = try await request.reply()
        } catch {
            guard error.wasNotCarriedOut else { throw error }
            throw RequestFailure.unanswered("the connection ended before replicas could confirm")
        }
        if case .error(let error) = value { throw error }
        guard let count = value.number else { throw malformedReply(to: "WAIT") }
        return Int(count)
    }

    private func send(
        _ commands: [RedisCommand],
        on connection: RedisConnection,
        until deadline: LeaseClock.Instant
    ) async throws -> [RESPValue] {
        let requests = commands.map { PendingRequest([$0], deadline: deadline, sent: clock.now) }
        for request in requests { connection.send(request) }
        var replies: [RESPValue] = []
        for request in requests {
            replies.append(try await request.reply())
            if case .error(let error)? = replies.last, error.isTransient { throw error }
        }
        return replies
    }
}
