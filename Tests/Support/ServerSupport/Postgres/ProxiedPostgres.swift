import Foundation

/// The protocol of PostgreSQL for a `FaultProxy`. A frame is all messages of one request, or of one reply.
enum ProxiedPostgres: ProxiedProtocol {
    struct Frame: ProxiedFrame {
        let bytes: [UInt8]

        var text: String { String(decoding: bytes, as: UTF8.self) }
        var isNotification: Bool { bytes.first == UInt8(ascii: "A") }

        /// Whether it is a batch with such a request.
        func has(_ operation: String) -> Bool { text.contains(#""op":"\#(operation)""#) }
    }

    static func frame(takingFrom received: inout [UInt8]) -> Frame? {
        var start = 0
        while received.count >= start + 5 {
            // The startup message begins with its length.
            let type = Unicode.Scalar(received[start])
            let header = start + (type == "\0" ? 0 : 1)
            let end = header + max(4, received[header..<header + 4].reduce(0) { $0 << 8 | Int($1) })
            guard end <= received.count else { return nil }
            let body = received[header + 4..<end]
            let isLast =
                switch type {
                case "\0", "Q", "p", "X", "Z": true
                case "S": body.isEmpty
                case "A": start == 0
                case "R": ![0, 12].contains(body.prefix(4).last)
                case "E": body.starts(with: "SFATAL".utf8)
                default: false
                }
            start = end
            guard isLast else { continue }
            defer { received.removeFirst(end) }
            return Frame(bytes: Array(received[..<end]))
        }
        return nil
    }

    static func request(_ frame: Frame, isFirst: Bool, connection: Int) -> Frame { frame }
    static func isReply(_ frame: Frame, to request: Frame) -> Bool { !frame.isNotification }
    static func reply(_ frame: Frame, to request: Frame?, connection: Int) -> Frame { frame }
}
