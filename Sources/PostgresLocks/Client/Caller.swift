/// The arguments by which `dlock.run` knows a connection.
struct Caller: Sendable {
    private static let statementName = "dlock_run"

    private let sql: String
    private let arguments: [String?]
    /// Whether messages have to be fetched, since notifications do not arrive.
    let polls: Bool
    /// Whether requests of earlier connections may still be on their way.
    let isReconnect: Bool

    /// `presence` is the advisory lock that the connection holds; `nil` behind a pooler.
    init(_ schema: PostgresSchema, client: Int64, epoch: Int, presence: Int64?) {
        sql = schema.adapt("CALL dlock.run($1, $2, $3, $4)")
        arguments = ["\(client)", "\(epoch)", presence?.description]
        (polls, isReconnect) = (presence == nil, epoch > 0)
    }

    var preparation: Statement? { polls ? nil : .prepare(name: Self.statementName, sql) }

    func statement(_ requests: [Request]) -> Statement {
        let parameters = [Request.array(requests)] + arguments
        return polls ? .unnamed(sql, parameters) : .execute(name: Self.statementName, parameters)
    }
}
