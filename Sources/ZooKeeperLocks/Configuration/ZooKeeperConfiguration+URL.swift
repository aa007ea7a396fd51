public import DistributedLocks
import NetworkSupport

extension ZooKeeperConfiguration {
    /// Reads a URL.
    ///
    /// - `zookeeper://[user[:password]@]host[:port][,host[:port]…][/path][?option=value&…]`
    /// - `zookeepers://…`: the same with TLS
    ///
    /// The path is the ``chroot``. `dlock stores zookeeper` lists the options. Durations are written `500ms`, `5s`, `1m`.
    /// Reserved characters are percent-encoded, such as `%40`.
    ///
    /// - Parameter url: The URL.
    /// - Throws: `LockError.invalid` with the mistake and its remedy, and never contains the user or the password.
    public init(url: String) throws(LockError) {
        try self.init(url: url, fallbackPasswordVariable: nil)
    }

    /// Reads a URL, as ``init(url:)`` does, with a fallback for the password.
    ///
    /// - Parameters:
    ///   - url: The URL.
    ///   - fallbackPasswordVariable: The environment variable that the password is taken from if the URL names a user,
    ///     and says nothing about a password.
    ///   - environment: Where environment variables are looked up; those of this process if `nil`.
    /// - Throws: `LockError.invalid` with the mistake and its remedy, and never contains the user or the password.
    public init(
        url: String,
        fallbackPasswordVariable: String?,
        environment: ((String) -> String?)? = nil
    ) throws(LockError) {
        let parts = try ServerURL<Self>(url)
        let isEncrypted = parts.scheme == "zookeepers"
        let port = isEncrypted ? ZooKeeperAddress.defaultTLSPort : ZooKeeperAddress.defaultPort
        self.init(addresses: try parts.hosts(port: port).map { ZooKeeperAddress(host: $0.host, port: $0.port) })
        chroot = try Self.chroot(parts.path)
        if isEncrypted { tls = ZooKeeperTLS() }
        try parts.apply(to: &self, fallback: fallbackPasswordVariable, environment: environment)
        try validate()
    }

    /// The location, for messages and metrics: `zookeeper://zk1:2181,zk2:2181/locks`. No user, password or options.
    public var label: String { place(user: "") }

    /// The URL without the password itself, for another process that has the same files and environment variables.
    ///
    /// The user and all options are in it, with where the password is found if that is a file or variable. Disabled
    /// verification cannot be written in a URL, and of the ``limits`` only ``ZooKeeperLimits/sessionBytes`` can.
    package var publicURL: String { place(user: userPart) + query }

    private func place(user: String) -> String { hostsURL(user: user) + PercentCoding.encode(chroot, also: "/") }

    /// A slash at the end is left out.
    private static func chroot(_ path: Substring) throws(LockError) -> String {
        // Else all servers but the first one would be taken for the end of the path.
        guard !path.utf8.contains(UInt8(ascii: ",")) else {
            throw .invalid(
                "the path goes after the last ZooKeeper server: zookeeper://host,host/path; a comma in it is written %2C"
            )
        }
        guard let chroot = PercentCoding.decode(path.endsWithSlash ? Substring(path.utf8.dropLast()) : path) else {
            throw .invalid(
                "in the path of a ZooKeeper URL, % is followed by two hexadecimal digits, but not 00; % itself is %25"
            )
        }
        return chroot
    }
}
