import Glibc

@testable import RedisLocks
@testable import RedisTestSupport
@testable import TestSupport

/// A real server of Redis or Valkey.
///
/// ```swift
/// try await TestRedisServer.with(.valkey9) { server in
///     _ = try await server.command(["SET", "x", "1"])
/// }
/// ```
final class TestRedisServer: TestServer {
    let kind: ServerKind
    let options: Options
    let process: ServerProcess
    /// The port at which a node of a cluster hears the other nodes.
    let busPort: Int?

    /// Makes a server that does not run yet.
    init(_ kind: ServerKind, _ options: Options) throws {
        busPort = options.role == .node ? try Descriptors.freePort() : nil
        self.kind = kind
        self.options = options
        process = try ServerProcess(port: options.port, hasTLS: options.tls != nil, disk: options.disk)
        if !options.accessRules.isEmpty {
            try folder.write(options.accessRules.joined(separator: "\n") + "\n", to: "users.acl")
        }
    }

    /// Runs a server as long as the body runs, however that ends.
    ///
    /// - Parameters:
    ///   - kind: Which server.
    ///   - options: How to start it.
    ///   - body: Gets the server, which is ready.
    /// - Returns: What the body returns.
    /// - Throws: What the body throws, or if there is no such server, or if it does not start.
    static func with<Value>(
        _ kind: ServerKind = .system,
        _ options: Options = Options(),
        _ body: (TestRedisServer) async throws -> Value
    ) async throws -> Value {
        let server = try await onFreePorts {
            let server = try TestRedisServer(kind, options)
            try await server.start()
            return server
        }
        return try await withCleanup({ try await server.stop() }) { try await body(server) }
    }

    /// The machine that it runs on, if it is not this one.
    var machine: NetworkNamespace? { options.cable.flatMap { $0.isThere ? $0.machine : nil } }

    var host: String { machine?.ownAddress ?? options.cable?.machine.address ?? "127.0.0.1" }

    var address: String { "\(host):\(port)" }

    /// The URL of a store on it.
    var url: String { "redis://\(address)" }

    /// The query of a URL for tests that are not about the speed of this machine. A restart grace would limit their
    /// leases to 30 s, and delay them as long after each restart.
    static let longTimeouts = longTimeoutsWithGrace + "&restart-grace=off"

    /// The same with the default restart grace.
    static let longTimeoutsWithGrace = "?timeout=1m&connect-timeout=1m"

    /// The query for tests of restarts and failovers that are not about the pause after them.
    static let noPause = "?restart-grace=off"

    /// The key of the server's mark, without a prefix and outside a cluster.
    static let mark = LockKeys.serverMark(prefix: "").text

    /// The query of a URL whose timeouts all outlast `waitTimeout`.
    static let unreachedTimeouts = "?timeout=10m&connect-timeout=10m&connect-wait=10m&restart-grace=off"

    /// The path of its unix socket.
    var socketPath: String { folder.file("socket") }

    /// Its keys, without the marks of the server.
    func keys() async throws -> [String] {
        try await command(["KEYS", "*"]).items.compactMap(\.text).filter { !$0.contains("dlock-server") }
    }

    // MARK: Life

    /// Starts it, and waits until it answers.
    func start() async throws {
        let before = log.count
        if before > 0, options.persistence == .none { try process.emptyDataFolder() }
        try process.launch((machine?.words ?? []) + (options.clock?.words ?? []) + [try kind.executable] + arguments)
        try await blocking { [self] in
            // The log is checked too: another server may answer at a port that was taken.
            try process.wait {
                ["Ready to accept connections", "Sentinel ID is"].contains { log.dropFirst(before).contains($0) }
                    && (try? connection().exchange(["PING"])) == .status("PONG")
            }
        }
        if before == 0, !options.isNew, options.role == .standalone, options.primary == nil { try await markAsOld() }
    }

    /// Writes the mark of a server that has lost no lock for long, so that clients need not wait for a new server.
    func markAsOld(prefix: String = "", slot: Int? = nil) async throws {
        let fields = try await "\(info("run_id") ?? "0") \(info("master_replid2") ?? "0")"
        try await command(["SET", LockKeys.serverMark(prefix: prefix, slot: slot).text, "0 new \(fields) 0 0"])
    }

    /// Stops it as an administrator does, so that it can save its data.
    func stop() async throws {
        try await blocking { [process] in process.end(.asked) }
    }

    /// Starts it again on the same port; stops it first, if it runs.
    ///
    /// - Parameter keepingData: Whether it finds what it had written. That needs ``Options/persistence``.
    /// - Throws: If it does not start.
    func restart(keepingData: Bool) async throws {
        guard !keepingData || options.persistence != .none else {
            throw TestFailure("a server without persistence has no data to keep: see Options.persistence")
        }
        try await stop()
        if !keepingData { try process.emptyDataFolder() }
        try await start()
    }

    // MARK: A look inside

    /// Sends a command on a connection of its own, and waits for the reply, for at most `waitTimeout`.
    ///
    /// - Parameter words: The command.
    /// - Returns: The reply, which can be ``Reply/error(_:)``.
    /// - Throws: If there is no reply.
    @discardableResult
    func command(_ words: [String]) async throws -> Reply {
        try await blocking { [self] in try connection().exchange(words) }
    }

    /// A field of `INFO`; `nil` if it is not there.
    func info(_ field: String) async throws -> String? {
        // A sentinel of Redis 6.2 does not know "everything".
        let words = ["INFO", options.role == .sentinel ? "all" : "everything"]
        // Retried once: a sentinel ends the connections of a server when it changes its role.
        let reply = if let first = try? await command(words) { first } else { try await command(words) }
        return (reply.text ?? "").withCString { text in
            strstr(text, "\n\(field):").map {
                String(String(cString: $0 + field.utf8.count + 2).prefix { !$0.isNewline })
            }
        }
    }

    /// The time of the server, in microseconds.
    func time() async throws -> Int64 {
        let words = try await command(["TIME"]).items.compactMap { $0.text.flatMap { Int64($0) } }
        guard words.count == 2 else { throw TimedOut(what: "the time") }
        return words[0] * 1_000_000 + words[1]
    }

    /// A connection of its own, with the rights of ``Options/user``.
    func connect() async throws -> PlainConnection {
        try await blocking { [self] in try connection() }
    }

    private func connection() throws -> PlainConnection {
        let connection = try PlainConnection(port: port, at: host)
        guard let password = options.password else { return connection }
        let reply = try connection.exchange(["AUTH"] + (options.user.map { [$0] } ?? []) + [password])
        guard reply == .status("OK") else { throw TestFailure("AUTH: \(reply)") }
        return connection
    }
}
