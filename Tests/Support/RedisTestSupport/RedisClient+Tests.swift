import DistributedLocks
import NetworkSupport

@testable import RedisLocks

extension RedisClient {
    /// Sends a command, and waits for its reply.
    func reply(to command: RedisCommand, until deadline: LeaseClock.Instant) async throws -> RESPValue {
        let request = PendingRequest([command], deadline: deadline, sent: LeaseClock.continuous.now)
        send(request, on: try await connection(.usual(until: deadline)))
        return try await request.reply()
    }
}
