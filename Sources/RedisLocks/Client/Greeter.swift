import DistributedLocks
import NIOCore
import NetworkSupport

/// Sends the first commands on a connection.
struct Greeter: Sendable {
    let configuration: RedisConfiguration
    let purpose: ConnectionPurpose
    let platform: ClientPlatform

    /// Sends the first commands, all at once.
    ///
    /// - Parameters:
    ///   - connection: The connection to greet on.
    ///   - former: The last connection of the client, which the server ends.
    ///   - check: A further command; see ``ServerProfile/check``.
    ///   - done: Gets what the server says of itself, or why locks cannot be kept there; on the event loop.
    func greet(
        _ connection: RedisConnection,
        after former: ServerConnection? = nil,
        check: RedisCommand? = nil,
        done: @escaping (Result<ServerProfile, ConnectionFailure>) -> Void
    ) {
        let done = NIOLoopBound(done, eventLoop: connection.eventLoop)
        platform.tasks.start {
            let result = await profile(connection, after: former, check: check)
            platform.executor.onLoop { done.value(result) }
        }
    }

    private func profile(
        _ connection: RedisConnection,
        after former: ServerConnection?,
        check: RedisCommand?
    ) async -> Result<ServerProfile, ConnectionFailure> {
        var isReplica = false
        do throws(LockError) {
            let handshake = try Handshake(configuration: configuration, purpose: purpose, former: former, check: check)
            let start = platform.clock.now
            let replies = try await replies(to: handshake, on: connection)
            isReplica = replies.first.map { handshake.refusesAsReplica(ServerProfile(hello: $0)) } ?? false
            var profile = try handshake.evaluate(replies)
            profile.roundTrip = start.duration(to: platform.clock.now)
            return .success(profile)
        } catch {
            var failure = ConnectionFailure(error)
            failure.mayLeadElsewhere = isReplica && failure.kind == .passing && configuration.topology == .server
            return .failure(failure)
        }
    }

    private func replies(to handshake: Handshake, on connection: RedisConnection) async throws(LockError) -> [RESPValue]
    {
        let now = platform.clock.now
        let deadline = now.advanced(by: configuration.attemptTimeout)
        do {
            return try await connection.replies(to: handshake.steps.map(handshake.command), at: now, until: deadline)
        } catch {
            throw .unreachable(store: configuration.label, reason: silence(error))
        }
    }

    private func silence(_ failure: RequestFailure) -> String {
        guard failure == .overdue else { return "the greeting was not answered" }
        // A server without TLS takes the handshake for a command, and waits for the rest of it.
        let hint = configuration.tls == nil ? "; does it speak TLS on that port?" : ""
        return "no answer within \(configuration.attemptTimeout.shortText)\(hint)"
    }

    /// Adds the usual causes to the failure of a connection that the server closed or reset without a reply.
    static func explain(_ end: ConnectionFailure, hasHeard: Bool) -> ConnectionFailure {
        guard end.kind == .passing, !hasHeard, end.isClosedByServer || end.isReset else { return end }
        var end = end
        let guess = "it may have no room for another client (max number of clients), or require TLS (rediss://)"
        end.reason += " without a reply: \(guess)"
        return end
    }
}
