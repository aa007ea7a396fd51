import DistributedLocks

/// A server as a URL names it: a host whose addresses have to be looked up, or a socket of this machine.
package enum ServerName: Hashable, Sendable, CustomStringConvertible {
    case host(HostAddress)
    /// The path of a socket.
    case unixSocket(String)

    /// The longest path of a socket on all systems, in bytes.
    private static let maximumPathLength = 103

    /// `db1:6379`, `[::1]:6379` or `/run/redis.sock`.
    package var description: String {
        switch self {
        case .host(let address): "\(address)"
        case .unixSocket(let path): path
        }
    }

    /// Checks the form, as ``HostAddress/validate(service:usualPort:)`` does.
    func validate(service: String, usualPort: Int) throws(LockError) {
        switch self {
        case .host(let address): try address.validate(service: service, usualPort: usualPort)
        case .unixSocket(let path):
            guard path.isAbsolutePath, path.utf8.count <= Self.maximumPathLength, !path.utf8.contains(0) else {
                throw .invalid(
                    "the socket of a \(service) server is an absolute path of at most \(Self.maximumPathLength) bytes, such as /run/\(service.lowercased()).sock"
                )
            }
        }
    }
}

extension ServerName {
    /// Whether the name alone shows that the server is on this machine.
    package var isLocal: Bool {
        guard case .host(let address) = self else { return true }
        let isLoopback = address.host.hasPrefix("127.") && address.host.allSatisfy { $0 == "." || $0.isNumber }
        return isLoopback || ["localhost", "::1"].contains(address.host.lowercased())
    }
}
