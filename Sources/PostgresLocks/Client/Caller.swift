/// Builds the statement `CALL dlock.run(…)`, with the arguments that identify this client and connection to the server.
///
/// The arguments are fixed for the life of a connection. A connection that listens for notifications uses a prepared
/// statement. One that polls does not: behind a pooler, each call may reach another server process.
struct Caller: Sendable {
    private static let statementName = "dlock_run"

    private let sql: String
    private let arguments: [String?]
    /// Whether the client has to poll for its messages, since notifications do not pass its pooler.
    let polls: Bool
    /// Whether requests of earlier connections may still be in flight.
    let isReconnect: Bool

    /// Makes the caller of one connection.
    ///
    /// - Parameters:
    ///   - schema: The schema that has the procedure.
    ///   - client: The random ID to which the server addresses messages.
    ///   - epoch: The number of the client's earlier connections.
    ///   - presence: The key of an advisory lock that the connection holds, by which the server sees that the client is
    ///     alive; `nil` if the client polls.
    init(_ schema: PostgresSchema, client: Int64, epoch: Int, presence: Int64?) {
        sql = schema.adapt("CALL dlock.run($1, $2, $3, $4)")
        arguments = ["\(client)", "\(epoch)", presence?.description]
        (polls, isReconnect) = (presence == nil, epoch > 0)
    }

    /// The statement that must run once before ``statement(_:)`` is used; `nil` if none is needed.
    var preparation: Statement? { polls ? nil : .prepare(name: Self.statementName, sql) }

    /// The statement that runs a batch.
    func statement(_ requests: [Request]) -> Statement {
        let parameters = [Request.array(requests)] + arguments
        return polls ? .unnamed(sql, parameters) : .execute(name: Self.statementName, parameters)
    }
}
