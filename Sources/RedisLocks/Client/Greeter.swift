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
    ///   - done: Gets what the server says of itself, or why locks cannot be kept there; on the event loop.
    func greet(
        _ connection: RedisConnection,
        after former: ServerConnection? = nil,
        done: @escaping (Result<ServerProfile, ConnectionFailure>) -> Void
    ) {
        let done = NIOLoopBound(done, eventLoop: connection.eventLoop)
        Task(executorPreference: platform.executor) {
            let result: Result<ServerProfile, ConnectionFailure>
            do throws(LockError) {
                result = .success(try await profile(connection, after: former))
            } catch {
                result = .failure(ConnectionFailure(error))
            }
            done.value(result)
        }
    }

    private func profile(
        _ connection: RedisConnection,
        after former: ServerConnection?
    ) async throws(LockError) -> ServerProfile {
        let handshake = try Handshake(configuration: configuration, purpose: purpose, former: former)
        let now = platform.clock.now
        let deadline = now.advanced(by: configuration.attemptTimeout)
        let replies: [RESPValue]
        do {
            replies = try await connection.replies(to: handshake.steps.map(handshake.command), at: now, until: deadline)
        } catch {
            throw .unreachable(store: configuration.label, reason: silence(error))
        }
        return try handshake.evaluate(replies)
    }

    private func silence(_ failure: RequestFailure) -> String {
        guard failure == .overdue else { return "the greeting was not answered" }
        // A server without TLS takes the handshake for a command, and waits for the rest of it.
        let hint = configuration.tls == nil ? "; does it speak TLS on that port?" : ""
        return "no answer within \(configuration.attemptTimeout.shortText)\(hint)"
    }

    /// Adds the usual causes to the failure of a connection that the server closed without a reply.
    static func explain(_ end: ConnectionFailure, hasHeard: Bool) -> ConnectionFailure {
        guard end.kind == .passing, !hasHeard, end.reason.contains("closed the connection") else { return end }
        var end = end
        let guess = "it may have no room for another client (max number of clients), or require TLS"
        end.reason += " without a reply: \(guess)"
        return end
    }
}
