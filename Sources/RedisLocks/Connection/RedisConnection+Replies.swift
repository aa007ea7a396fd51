import DistributedLocks
import NetworkSupport

extension RedisConnection {
    /// Sends commands in one write, and waits for the reply to each of them.
    ///
    /// - Parameters:
    ///   - commands: The commands.
    ///   - now: The present.
    ///   - deadline: When to give up.
    /// - Returns: The replies. If the first one is an error, the later ones are left out: they may never come.
    /// - Throws: Why a reply is missing.
    func replies(
        to commands: [RedisCommand],
        at now: LeaseClock.Instant,
        until deadline: LeaseClock.Instant
    ) async throws(RequestFailure) -> [RESPValue] {
        let requests = commands.map { PendingRequest([$0], deadline: deadline, sent: now) }
        for request in requests { send(request) }
        var replies: [RESPValue] = []
        for request in requests {
            replies.append(try await request.reply())
            if case .error = replies[0] { break }
        }
        return replies
    }
}
