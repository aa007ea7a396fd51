public import DistributedLocks
import NetworkSupport

extension RedisConfiguration {
    /// Reads a URL.
    ///
    /// - `redis://[user[:password]@]host[:port][,host[:port]…][/database][?option=value&…]`
    /// - `rediss://…`: the same with TLS
    /// - `redis+unix:///path/of/socket[?db=number&…]`, or `unix:///…`
    /// - `redis+sentinel://[user[:password]@]sentinel[:port][,…]/name[/database][?…]`, and `rediss+sentinel://`
    /// - `redis+cluster://[user[:password]@]node[:port][,…][/database][?…]`, and `rediss+cluster://`
    ///
    /// `valkey` and `valkeys` may stand for `redis` and `rediss`. `dlock stores redis` lists the options. Durations are
    /// written `500ms`, `5s`, `1m`. Reserved characters are percent-encoded, such as `%40`.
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
    ///   - fallbackPasswordVariable: The environment variable that the password is taken from if the URL says nothing
    ///     about one.
    ///   - environment: Where environment variables are looked up; those of this process if `nil`.
    /// - Throws: `LockError.invalid` with the mistake and its remedy, and never contains the user or the password.
    public init(
        url: String,
        fallbackPasswordVariable: String?,
        environment: ((String) -> String?)? = nil
    ) throws(LockError) {
        let parts = try ServerURL<Self>(url)
        try self.init(place: parts)
        try parts.apply(to: &self, fallback: fallbackPasswordVariable, environment: environment)
        if var sentinels = topology.sentinels {
            sentinels.credentials = try Self.aboutSentinels { () throws(LockError) in
                try parts.credentials(prefix: "sentinel-", environment: environment)
            }
            topology = .sentinel(sentinels)
        }
        try validate()
    }

    /// The location, for messages and metrics: `redis://db1:6379/2`, `rediss://db1:6379,db2:6379`,
    /// `redis+unix:///run/redis.sock`. No user, password or options.
    public var label: String { place(user: "") + (isSocket && database != 0 ? "?db=\(database)" : "") }

    /// The URL without the password itself, for another process that has the same files and environment variables.
    ///
    /// The user and all options are in it, with where the password is found if that is a file or variable. ``limits``
    /// and disabled verification cannot be written in a URL.
    package var publicURL: String { place(user: userPart) + query }

    private func place(user: String) -> String {
        if case .unixSocket(let path) = addresses.first {
            return "redis+unix://\(user)\(PercentCoding.encode(path, also: "/"))"
        }
        let name = topology.sentinels.map { "/" + PercentCoding.encode($0.primaryName) } ?? ""
        return hostsURL(user: user, suffix: topology.schemeSuffix) + name + (database == 0 ? "" : "/\(database)")
    }

    /// Reads a socket, or hosts and the database behind them. The error repeats nothing of them.
    private init(place url: ServerURL<Self>) throws(LockError) {
        if url.scheme.hasSuffix("unix") {
            guard url.servers.isEmpty, let path = PercentCoding.decode(url.path), path.utf8.count > 1 else {
                throw .invalid(
                    "the socket of a Redis server is written with three slashes: redis+unix:///run/redis.sock"
                )
            }
            self.init(addresses: [.unixSocket(path)])
            return
        }
        let hasSentinels = url.scheme.hasSuffix("+sentinel")
        let hosts = try url.hosts(port: hasSentinels ? RedisSentinels.defaultPort : RedisAddress.defaultPort)
        self.init(addresses: hosts.map { .host($0.host, port: $0.port) })
        var path = url.path.utf8.dropFirst()
        if hasSentinels {
            let name = path.prefix { $0 != UInt8(ascii: "/") }
            topology = .sentinel(RedisSentinels(primaryName: PercentCoding.decode(Substring(name)) ?? ""))
            path = path.dropFirst(name.count + 1)
        }
        if url.scheme.hasSuffix("+cluster") { topology = .cluster }
        guard let number = path.isEmpty ? 0 : decimal(Substring(path)) else {
            throw .invalid("the database of Redis is a number: redis://host/2, or redis+unix:///socket?db=2")
        }
        database = number
        if url.scheme.hasPrefix("rediss") || url.scheme.hasPrefix("valkeys") { tls = RedisTLS() }
    }
}
