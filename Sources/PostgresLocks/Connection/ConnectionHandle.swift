import NIOCore
import NetworkSupport

/// A connection that has logged in, for use from any thread.
struct ConnectionHandle: Sendable {
    let bound: NIOLoopBound<PostgresConnection>
    let server: ServerName
    let usesTLS: Bool
    let method: Login.Method
    /// See ``Login/process``.
    let process: Int32?

    init(_ connection: PostgresConnection, to server: ServerName, on eventLoop: any EventLoop) {
        (bound, self.server) = (NIOLoopBound(connection, eventLoop: eventLoop), server)
        (usesTLS, method, process) = (connection.usesTLS, connection.login.method, connection.login.process)
    }

    @discardableResult
    func rows(_ statement: Statement) async throws -> ReplyAssembler.Rows { try await rows([statement]) }

    /// Sends statements without waiting in between, and returns their rows. It has no timeout: end the connection.
    func rows(_ statements: [Statement]) async throws -> ReplyAssembler.Rows {
        let replies = statements.map { ($0, bound.eventLoop.makePromise(of: ReplyAssembler.Rows.self)) }
        bound.eventLoop.execute {
            for (statement, reply) in replies { bound.value.send(statement) { reply.completeWith($0) } }
        }
        var rows: ReplyAssembler.Rows = []
        for (_, reply) in replies { rows += try await reply.futureResult.get() }
        return rows
    }

    /// Sends a statement. The next ones share its round trip.
    func start(_ statement: Statement) -> EventLoopFuture<ReplyAssembler.Rows> {
        let reply = bound.eventLoop.makePromise(of: ReplyAssembler.Rows.self)
        bound.eventLoop.execute { bound.value.send(statement) { reply.completeWith($0) } }
        return reply.futureResult
    }

    /// The rows of a statement whose columns are a name and a value.
    func values(_ statement: Statement) async throws -> [String: String] {
        try await rows(statement).reduce(into: [:]) { values, row in
            if row.count == 2, let name = row[0] { values[name] = row[1] }
        }
    }

    func end(_ reason: String) {
        bound.eventLoop.execute { bound.value.end(ConnectionFailure(.passing, reason)) }
    }
}
