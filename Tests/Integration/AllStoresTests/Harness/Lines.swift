import ServerSupport

/// The protocol of a ``LineServer``.
enum Lines: ProxiedProtocol {
    struct Malformed: Error {}

    static func frame(takingFrom received: inout [UInt8]) throws -> Line? {
        let line = Line(takingFrom: &received)
        if line?.text.isEmpty == true { throw Malformed() }
        return line
    }

    static func request(_ frame: Line, isFirst: Bool, connection: Int) -> String {
        "\(isFirst ? "first" : "later") \(connection) \(frame.text)"
    }

    static func isReply(_ frame: Line, to request: String) -> Bool {
        request.hasSuffix(" " + frame.text.dropFirst(3))
    }

    static func reply(_ frame: Line, to request: String?, connection: Int) -> String {
        "\(frame.text) to \(request ?? "nothing")"
    }
}
