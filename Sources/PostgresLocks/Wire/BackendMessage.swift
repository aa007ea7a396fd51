import NIOCore

/// A message from a PostgreSQL server (https://www.postgresql.org/docs/current/protocol-message-formats.html).
///
/// Only the messages that this driver's statements can cause are known. Any other type counts as malformed.
enum BackendMessage: Hashable, Sendable {
    case authentication(kind: Int32, [UInt8])
    /// The pid of the server process.
    case backendKey(process: Int32)
    /// `ReadyForQuery`, which ends the login and each reply.
    case ready
    case row([String?])
    case error(PostgresError)
    case notice(PostgresError)
    /// The payload of a `NOTIFY`. A connection listens on one channel only, so its name is dropped.
    case notification(String)
    /// The value of a setting, which may come at any time.
    case parameter(String, String)
    /// A part of a reply whose content is not needed, such as `BindComplete`.
    case progress

    /// Reads the body of a message; `nil` if it is malformed.
    init?(type: Unicode.Scalar, _ body: inout ByteBuffer) {
        switch type {
        case "R":
            guard let kind: Int32 = body.readInteger() else { return nil }
            self = .authentication(kind: kind, Array(body.readableBytesView))
        case "K":
            guard let process: Int32 = body.readInteger() else { return nil }
            self = .backendKey(process: process)
        case "D":
            guard let columns = Self.columns(&body) else { return nil }
            self = .row(columns)
        case "E", "N":
            guard let error = PostgresError(fields: &body) else { return nil }
            self = type == "E" ? .error(error) : .notice(error)
        case "A":
            guard body.readInteger(as: Int32.self) != nil, body.readNullTerminatedString() != nil,
                let payload = body.readNullTerminatedString()
            else { return nil }
            self = .notification(payload)
        case "Z": self = .ready
        case "S":
            guard let name = body.readNullTerminatedString(), let value = body.readNullTerminatedString() else {
                return nil
            }
            self = .parameter(name, value)
        case "1", "2", "C", "I", "T", "n": self = .progress
        default: return nil
        }
    }

    private static func columns(_ body: inout ByteBuffer) -> [String?]? {
        guard let count: UInt16 = body.readInteger() else { return nil }
        var columns: [String?] = []
        for _ in 0..<count {
            guard let length: Int32 = body.readInteger(), (-1...body.readableBytes).contains(Int(length)) else {
                return nil
            }
            columns.append(length < 0 ? nil : body.readString(length: Int(length)))
        }
        return body.readableBytes == 0 ? columns : nil
    }
}
