import Foundation

/// Whole requests of plain HTTP. Replies and TLS pass as they arrive.
enum ProxiedHTTP: ProxiedProtocol {
    struct Frame: ProxiedFrame {
        let bytes: [UInt8]
    }

    static func frame(takingFrom received: inout [UInt8]) -> Frame? {
        guard !received.isEmpty else { return nil }
        if received.starts(with: "PUT /".utf8) {
            let parts = String(decoding: received, as: UTF8.self).components(separatedBy: "\r\n\r\n")
            guard parts.count == 2, parts[0].hasSuffix("Content-Length: \(parts[1].utf8.count)") else { return nil }
        }
        return Frame(bytes: exchange(&received, with: []))
    }

    /// Its first line.
    static func request(_ frame: Frame, isFirst: Bool, connection: Int) -> String {
        String(decoding: frame.bytes.prefix { (32...126).contains($0) }, as: UTF8.self)
    }

    static func hasReply(_ request: String) -> Bool { request.hasSuffix(" HTTP/1.1") }
    static func isReply(_ frame: Frame, to request: String) -> Bool { frame.bytes.starts(with: "HTTP/1.1 ".utf8) }
    static func reply(_ frame: Frame, to request: String?, connection: Int) {}
}

extension ProxyRule<ProxiedHTTP>.Action {
    /// Answers in place of the server.
    static func answer(_ status: String, body: String = "") -> Self {
        let reply = "HTTP/1.1 \(status)\r\nConnection: close\r\nContent-Length: \(body.utf8.count)\r\n\r\n\(body)"
        return .change(
            request: { _ in .init(bytes: Array("GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n".utf8)) },
            reply: { _ in .init(bytes: Array(reply.utf8)) }
        )
    }
}

extension FaultProxy where Wire == ProxiedHTTP {
    /// Keeps the server from ending watches within `waitTimeout`: a timeout of 40 s becomes one of 940 s.
    func prolongWatches() {
        let prolong = ProxyRule<ProxiedHTTP>.Action.change(
            request: { .init(bytes: $0.bytes.replacing("timeoutSeconds=".utf8, with: "timeoutSeconds=9".utf8)) },
            reply: { $0 }
        )
        when(times: 100, prolong) { $0.contains("watch=1") }
    }
}
