import NetworkSupport

/// Asks a SOCKS 5 proxy for a tunnel (RFC 1928), without I/O.
///
/// The client offers its authentication methods, sends a user and password if the proxy asks for them (RFC 1929), and
/// requests the connection. Each message waits for the reply to the one before. The proxy resolves the name of the
/// server.
struct SOCKSHandshake: TunnelHandshake {
    private enum Stage {
        case choosingMethod, loggingIn, connecting
    }

    private enum Method {
        static let anonymous: UInt8 = 0
        static let password: UInt8 = 2
    }

    private enum AddressType {
        static let version4: UInt8 = 1
        static let name: UInt8 = 3
        static let version6: UInt8 = 4
    }

    private enum Status {
        static let succeeded: UInt8 = 0
        static let notAllowed: UInt8 = 2
    }

    private static let version: UInt8 = 5
    private static let loginVersion: UInt8 = 1
    private static let connectCommand: UInt8 = 1
    private static let otherProtocol = ConnectionFailure(.unusable, "the proxy does not speak SOCKS 5; check its URL")

    private let server: HostAddress
    private let login: Proxy.Login?
    private var stage = Stage.choosingMethod

    init(to server: HostAddress, login: Proxy.Login?) {
        self.server = server
        self.login = login
    }

    var firstMessage: [UInt8] {
        let methods = login == nil ? [Method.anonymous] : [Method.anonymous, Method.password]
        return [Self.version, UInt8(methods.count)] + methods
    }

    mutating func read(_ reply: [UInt8]) throws(ConnectionFailure) -> TunnelStep {
        guard reply.count >= 2 else { return .wait }
        guard stage == .loggingIn || reply[0] == Self.version else { throw Self.otherProtocol }
        switch (stage, reply[1]) {
        case (.choosingMethod, Method.password):
            stage = .loggingIn
            return .send(try loginRequest())
        case (.choosingMethod, Method.anonymous), (.loggingIn, Status.succeeded):
            stage = .connecting
            return .send(try connectRequest())
        case (.choosingMethod, _), (.loggingIn, _): throw .proxyLogin
        case (.connecting, Status.succeeded): return try Self.isComplete(reply) ? .established : .wait
        case (.connecting, Status.notAllowed):
            throw ConnectionFailure(.unusable, "the proxy allows no tunnel to the server")
        case (.connecting, let status):
            throw ConnectionFailure(.passing, "the proxy cannot reach the server (SOCKS reply \(status))")
        }
    }

    private func loginRequest() throws(ConnectionFailure) -> [UInt8] {
        guard let login else { throw .proxyLogin }
        return try [Self.loginVersion] + Self.lengthPrefixed(login.user) + Self.lengthPrefixed(login.password)
    }

    private func connectRequest() throws(ConnectionFailure) -> [UInt8] {
        var request = [Self.version, Self.connectCommand, 0]
        if let address = HostAddress.bytes(of: server.host) {
            request.append(address.count == 4 ? AddressType.version4 : AddressType.version6)
            request += address
        } else {
            request.append(AddressType.name)
            request += try Self.lengthPrefixed(server.host)
        }
        return request + withUnsafeBytes(of: UInt16(clamping: server.port).bigEndian, Array.init)
    }

    /// Whether the reply to the connect request is complete: a header of four bytes, an address, and a port of two.
    private static func isComplete(_ reply: [UInt8]) throws(ConnectionFailure) -> Bool {
        guard reply.count > 4 else { return false }
        let addressLength =
            switch reply[3] {
            case AddressType.version4: 4
            case AddressType.version6: 16
            case AddressType.name: 1 + Int(reply[4])
            default: throw otherProtocol
            }
        return reply.count >= 4 + addressLength + 2
    }

    private static func lengthPrefixed(_ text: String) throws(ConnectionFailure) -> [UInt8] {
        guard let length = UInt8(exactly: text.utf8.count) else {
            throw ConnectionFailure(.unusable, "SOCKS 5 takes a user and a password of at most 255 bytes")
        }
        return [length] + text.utf8
    }
}
