import NetworkSupport

/// Assembles the messages of a PostgreSQL server into replies and notifications: a value without I/O.
///
/// A reply is all that comes up to `ReadyForQuery`: rows, or an error. A notification that arrives inside a reply is
/// delivered after it, since it may be about a later state. The memory for one reply is bounded.
struct ReplyAssembler: Sendable {
    typealias Rows = [[String?]]

    enum Event: Hashable, Sendable {
        case reply(Result<Rows, PostgresError>)
        case notification(String)
    }

    private static let maximumRows = 1_000
    private static let maximumNotifications = 10_000

    private var rows: Rows = []
    /// The approximate size of `rows`, in bytes.
    private var length = 0
    private var hasBegun = false
    /// The notifications that have arrived inside the current reply.
    private var heldBack: [Event] = []
    /// The error of the current reply. If the connection ends before the reply does, this says why.
    private(set) var error: PostgresError?

    mutating func received(_ message: BackendMessage) throws(ConnectionFailure) -> [Event] {
        switch message {
        case .progress: hasBegun = true
        case .row(let row):
            length += row.reduce(0) { $0 + 16 + ($1?.utf8.count ?? 0) }
            guard rows.count < Self.maximumRows, length <= BackendDecoder.maximumRowLength else {
                throw .violation("a reply that is too large")
            }
            rows.append(row)
            hasBegun = true
        // The server's queue of notifications is full. That is no failure: `dlock.run` has committed and answered, and
        // heartbeats make up for the messages that it could not send.
        case .error(let found) where found.code == "54000" && found.routine == "PreCommit_Notify" && !rows.isEmpty:
            break
        case .error(let found): error = found
        // The wait for the synchronous standby was cancelled. The commit stands, but a failover may undo it. So the
        // reply becomes the error "statement completion unknown", whatever the rows say.
        case .notice(let notice) where notice.routine == "SyncRepWaitForLSN":
            error = PostgresError(code: "40003", message: notice.message)
        case .notification(let payload):
            guard hasBegun else { return [.notification(payload)] }
            if heldBack.count < Self.maximumNotifications, payload.utf8.count <= 8_000 {
                heldBack.append(.notification(payload))
            }
        case .ready:
            defer { self = ReplyAssembler() }
            return [.reply(error.map { .failure($0) } ?? .success(rows))] + heldBack
        case .notice, .parameter: break
        case .authentication, .backendKey: throw .violation("a second login")
        }
        return []
    }
}
