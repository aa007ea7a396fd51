import DistributedLocks
import NetworkSupport

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

/// Asks an HTTP proxy for a tunnel with the method CONNECT (RFC 9110, section 9.3.6), without I/O.
///
/// The reply is limited in size. A failure quotes only its status code, since the rest may repeat the password.
struct ConnectHandshake: TunnelHandshake {
    private static let longestReply = 64 << 10
    private static let otherProtocol = ConnectionFailure(.unusable, "the proxy does not speak HTTP; check its URL")

    let firstMessage: [UInt8]

    init(to server: HostAddress, login: Proxy.Login?) {
        var head = "CONNECT \(server) HTTP/1.1\r\nHost: \(server)\r\n"
        if let login {
            let encoded = Data("\(login.user):\(login.password)".utf8).base64EncodedString()
            head += "Proxy-Authorization: Basic \(encoded)\r\n"
        }
        firstMessage = Array("\(head)\r\n".utf8)
    }

    func read(_ reply: [UInt8]) throws(ConnectionFailure) -> TunnelStep {
        guard zip(reply, "HTTP/1.".utf8).allSatisfy({ $0 == $1 }) else { throw Self.otherProtocol }
        let text = String(decoding: reply.filter { $0 != UInt8(ascii: "\r") }, as: UTF8.self)
        guard text.contains("\n\n") else {
            guard reply.count <= Self.longestReply else { throw Self.otherProtocol }
            return .wait
        }
        let words = text.prefix { $0 != "\n" }.split(separator: " ")
        guard words.count > 1, words[1].count == 3, let status = decimal(words[1]) else { throw Self.otherProtocol }
        switch status {
        case 200..<300: return .established
        case 407: throw .proxyLogin
        case 408, 429, 500...: throw ConnectionFailure(.passing, "the proxy cannot reach the server (HTTP \(status))")
        default: throw ConnectionFailure(.unusable, "the proxy allows no tunnel to the server (HTTP \(status))")
        }
    }
}
