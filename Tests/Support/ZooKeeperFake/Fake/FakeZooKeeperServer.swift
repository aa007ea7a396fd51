import NetworkTestSupport

@testable import ZooKeeperLocks

/// Serves a ``FakeZooKeeper`` on loopback ports, one for each of its servers, in real time.
///
/// ```swift
/// try await FakeZooKeeperServer.with { server in
///     try await server.command { $0.faults.append(FakeFault(action: .cutAfter, code: .create2)) }
/// }
/// ```
typealias FakeZooKeeperServer = LoopbackServers<FakeZooKeeper>

extension FakeZooKeeperServer {
    /// Serves an ensemble as long as the body runs.
    ///
    /// - Parameters:
    ///   - options: How the ensemble is made.
    ///   - body: Gets the server, which is ready.
    /// - Returns: What the body returns.
    /// - Throws: What the body throws, or if there is no port.
    static func with<Value>(
        _ options: FakeOptions = FakeOptions(),
        _ body: (FakeZooKeeperServer) async throws -> Value
    ) async throws -> Value {
        try await with(count: options.servers, { FakeZooKeeper(options) }, body)
    }
}
