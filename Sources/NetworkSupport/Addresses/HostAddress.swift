import DistributedLocks

/// A host and a TCP port.
package struct HostAddress: Hashable, Sendable {
    /// A name, or an address of IP version 4 or 6 without brackets.
    package let host: String
    package let port: Int

    /// Makes an address without checks.
    package init(host: String, port: Int) {
        self.host = host
        self.port = port
    }

    /// Checks the form of the host and the port, without a look-up. The address itself is not repeated in the error: it
    /// may be a misplaced password.
    ///
    /// - Parameters:
    ///   - service: The kind of server, for messages: `Redis`.
    ///   - usualPort: The port that is used if none is given.
    /// - Throws: `LockError.invalid`.
    func validate(service: String, usualPort: Int) throws(LockError) {
        guard HostName.isValid(host) else {
            throw .invalid(
                "the name of a \(service) server has letters, digits, dots and hyphens, and at most \(HostName.maximumLength) of them; an IPv6 address needs brackets in a URL"
            )
        }
        guard (1...65_535).contains(port) else {
            throw .invalid("the port of a \(service) server is a number between 1 and 65535 (default: \(usualPort))")
        }
    }
}

extension HostAddress: CustomStringConvertible {
    /// `db1:6379` or `[::1]:6379`.
    package var description: String {
        host.utf8.contains(UInt8(ascii: ":")) ? "[\(host)]:\(port)" : "\(host):\(port)"
    }
}
