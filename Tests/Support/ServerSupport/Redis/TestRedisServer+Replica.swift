@testable import RedisTestSupport
@testable import TestSupport

extension TestRedisServer {
    /// Runs a primary and its replica as long as the body runs.
    static func withPair(_ body: (_ primary: TestRedisServer, _ replica: TestRedisServer) async throws -> Void)
        async throws
    {
        try await with { primary in try await primary.withReplica { try await body(primary, $0) } }
    }

    /// Makes this server the replica of the server at a port. No server listens at port 1.
    func follow(_ port: Int) async throws {
        try await command(["REPLICAOF", "127.0.0.1", "\(port)"])
    }

    /// Runs a replica of this server, of the same kind, as long as the body runs.
    ///
    /// - Parameter body: Gets the replica, which has all of this server's data.
    /// - Returns: What the body returns.
    /// - Throws: What the body throws, or if the replica does not start or does not find this server.
    func withReplica<Value>(_ body: (TestRedisServer) async throws -> Value) async throws -> Value {
        try await Self.with(kind, Options(primary: self)) { replica in
            try await replica.waitForPrimary()
            return try await body(replica)
        }
    }

    /// Waits until this replica is connected to its primary, and has had all its data once.
    func waitForPrimary() async throws {
        try await waitUntil("the replica's link", details: { "; its log:\n\(log)" }) {
            try await info("master_link_status") == "up"
        }
    }

    /// Waits until this replica has everything that the primary has written until now.
    func waitUntilCaughtUp(with primary: TestRedisServer) async throws {
        let offset = try await primary.info("master_repl_offset").flatMap { Int($0) } ?? 0
        try await waitUntil("the replica at offset \(offset)", details: { "; its log:\n\(log)" }) {
            try await info("slave_repl_offset").flatMap { Int($0) } ?? -1 >= offset
        }
    }

    /// Makes a primary of this replica.
    func promote() async throws {
        let reply = try await command(["REPLICAOF", "NO", "ONE"])
        guard reply == .status("OK") else { throw TestFailure("REPLICAOF NO ONE: \(reply)") }
    }
}
