import NetworkSupport

/// Collects the messages of a server into replies and notifications: a value without I/O.
struct ReplyAssembler: Sendable {
    typealias Rows = [[String?]]

    enum Event: Hashable, Sendable {
        case reply(Result<Rows, PostgresError>)
        case notification(String)
    }

    private static let maximumRows = 1_000
    private static let maximumNotifications = 10_000

    private var rows: Rows = []
    private var length = 0
    private var hasBegun = false
    /// A server sends notifications between the rows of a reply and its end, but they may be about a later state.
    private var held: [Event] = []
    /// The error of the present reply. If the connection ends now, it says why.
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
        // The queue of notifications is full. `dlock.run` has committed, and heartbeats make up for its messages.
        case .error(let found) where found.code == "54000" && found.routine == "PreCommit_Notify" && !rows.isEmpty:
            break
        case .error(let found): error = found
        // The commit stands, but a failover may undo it. So its outcome is unknown, whatever the rows say.
        case .notice(let notice) where notice.routine == "SyncRepWaitForLSN":
            error = PostgresError(code: "40003", message: notice.message)
        case .notification(let payload):
            guard hasBegun else { return [.notification(payload)] }
            if held.count < Self.maximumNotifications, payload.utf8.count <= 8_000 {
                held.append(.notification(payload))
            }
        case .ready:
            defer { self = ReplyAssembler() }
            return [.reply(error.map { .failure($0) } ?? .success(rows))] + held
        case .notice, .parameter: break
        case .authentication, .backendKey: throw .violation("a second login")
        }
        return []
    }
}
