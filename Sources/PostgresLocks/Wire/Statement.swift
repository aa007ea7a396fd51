import NIOCore
import NetworkSupport

/// SQL and its parameters, and their encoding in PostgreSQL's wire protocol. All values are sent and received as text.
///
/// Each statement gets exactly one `ReadyForQuery` at the end of its reply. So statements can be pipelined, and replies
/// are matched to them by their order.
enum Statement: Sendable {
    /// SQL without parameters. Several statements in it share one transaction.
    case simple(String)
    /// SQL that is parsed for this one call. It leaves nothing on the connection, and so works behind a pooler.
    case unnamed(String, [String?])
    /// Prepares SQL under a name, for the life of the connection.
    case prepare(name: String, String)
    /// Runs prepared SQL.
    case execute(name: String, [String?])

    /// SQL that keeps the functions, operators and types of other roles out of the rest of a transaction
    /// (CVE-2018-1058).
    static let safePath = "SET LOCAL search_path = pg_catalog, pg_temp;\n"

    /// A query that is ``limited(_:to:)``, and has the ``safePath``.
    static func query(_ sql: String, within limit: Duration) -> Statement { .limited(safePath + sql, to: limit) }

    /// SQL with a timeout in the server, which would otherwise keep working for a client that has given up.
    ///
    /// The setting ends with the transaction, so a pooler passes it to no other client. The SQL comment keeps Pgpool-II
    /// from sending the statement to a standby.
    static func limited(_ sql: String, to limit: Duration) -> Statement {
        .simple("/*NO LOAD BALANCE*/ SET LOCAL statement_timeout = \(Int32(clamping: limit.milliseconds));\n\(sql)")
    }

    /// The messages to send: a `Query`, or those of the extended protocol and a `Sync`.
    var bytes: ByteBuffer {
        var buffer = ByteBuffer()
        switch self {
        case .simple(let sql): return ByteBuffer(message: "Q") { $0.writeNullTerminatedString(sql) }
        case .unnamed(let sql, let parameters):
            buffer.writeParse("", sql)
            buffer.writeExecution("", parameters)
        case .prepare(let name, let sql): buffer.writeParse(name, sql)
        case .execute(let name, let parameters): buffer.writeExecution(name, parameters)
        }
        buffer.writeMessage("S") { _ in }
        return buffer
    }
}

extension ByteBuffer {
    static let sslRequest = ByteBuffer(message: nil) { $0.writeInteger(Int32(80_877_103)) }
    static let terminate = ByteBuffer(message: "X") { _ in }

    /// Encodes one message to a server. The startup message and the request for TLS have no type.
    init(message type: Unicode.Scalar?, _ body: (inout ByteBuffer) -> Void) {
        self.init()
        writeMessage(type, body)
    }

    fileprivate mutating func writeMessage(_ type: Unicode.Scalar?, _ body: (inout ByteBuffer) -> Void) {
        if let type { writeInteger(UInt8(ascii: type)) }
        let start = writerIndex
        writeInteger(Int32(0))
        body(&self)
        setInteger(Int32(writerIndex - start), at: start)
    }

    fileprivate mutating func writeParse(_ name: String, _ sql: String) {
        writeMessage("P") {
            $0.writeNullTerminatedString(name)
            $0.writeNullTerminatedString(sql)
            $0.writeInteger(Int16(0))
        }
    }

    /// `Bind` and `Execute`: the unnamed portal, text formats, and no row limit.
    fileprivate mutating func writeExecution(_ name: String, _ parameters: [String?]) {
        writeMessage("B") {
            $0.writeNullTerminatedString("")
            $0.writeNullTerminatedString(name)
            $0.writeMultipleIntegers(Int16(0), Int16(parameters.count))
            for parameter in parameters {
                $0.writeInteger(Int32(parameter?.utf8.count ?? -1))
                $0.writeString(parameter ?? "")
            }
            $0.writeInteger(Int16(0))
        }
        writeMessage("E") { $0.writeMultipleIntegers(UInt8(0), Int32(0)) }
    }
}
