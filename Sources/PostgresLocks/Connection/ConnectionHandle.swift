import NIOCore
import NetworkSupport

/// A thread-safe handle of a ``PostgresConnection`` that has logged in.
///
/// The connection itself may only be used on its event loop, so the methods here hop to that loop. They have no timeout
/// and ignore cancellation: to stop waiting for a reply, end the connection.
struct ConnectionHandle: Sendable {
    /// The connection. Use its `value` only on the event loop.
    let bound: NIOLoopBound<PostgresConnection>
    let server: ServerName
    let usesTLS: Bool
    let method: Login.Method
    /// The pid of the server process, as announced at login. A pooler such as PgBouncer announces a made-up one.
    let process: Int32?

    /// Must be called on `eventLoop`.
    init(_ connection: PostgresConnection, to server: ServerName, on eventLoop: any EventLoop) {
        (bound, self.server) = (NIOLoopBound(connection, eventLoop: eventLoop), server)
        (usesTLS, method, process) = (connection.usesTLS, connection.login.method, connection.login.process)
    }

    @discardableResult
    func rows(_ statement: Statement) async throws -> ReplyAssembler.Rows { try await rows([statement]) }

    /// Pipelines the statements in one round trip, and returns the rows of all of them. Throws the first error.
    func rows(_ statements: [Statement]) async throws -> ReplyAssembler.Rows {
        let replies = statements.map { ($0, bound.eventLoop.makePromise(of: ReplyAssembler.Rows.self)) }
        bound.eventLoop.execute {
            for (statement, reply) in replies { bound.value.send(statement) { reply.completeWith($0) } }
        }
        var rows: ReplyAssembler.Rows = []
        for (_, reply) in replies { rows += try await reply.futureResult.get() }
        return rows
    }

    /// Sends a statement without waiting for its reply, so that the next statements share its round trip.
    func start(_ statement: Statement) -> EventLoopFuture<ReplyAssembler.Rows> {
        let reply = bound.eventLoop.makePromise(of: ReplyAssembler.Rows.self)
        bound.eventLoop.execute { bound.value.send(statement) { reply.completeWith($0) } }
        return reply.futureResult
    }

    /// Runs a statement whose two columns are a name and a value. Null values are left out.
    func values(_ statement: Statement) async throws -> [String: String] {
        try await rows(statement).reduce(into: [:]) { values, row in
            if row.count == 2, let name = row[0] { values[name] = row[1] }
        }
    }

    /// Closes the connection with a transient failure, so that its connector reconnects.
    func end(_ reason: String) {
        bound.eventLoop.execute { bound.value.end(ConnectionFailure(.passing, reason)) }
    }
}
