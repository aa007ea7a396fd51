import Foundation

/// The stores that the command is tested with.
enum TestedStore: String, CaseIterable {
    case folder, redis, zookeeper

    static let servers = [redis, zookeeper]

    /// Gives the body a command with an empty store of this kind; `session` is the timeout of sessions in ZooKeeper.
    func with(session: String = "20s", _ body: (CommandLineTool) async throws -> Void) async throws {
        switch self {
        case .folder: try await body(CommandLineTool())
        case .redis: try await RedisServer.with { try await body($0.tool) }
        case .zookeeper: try await body(ZooKeeperServer.shared().tool(session: session))
        }
    }
}

/// Another program that has locks on the same server.
struct Stranger: Sendable {
    /// Asks for the lock of a name, and returns how to release it.
    let lock: @Sendable (String) throws -> @Sendable () async throws -> Void
    /// Deletes what the server has of a name.
    let delete: @Sendable (String) async throws -> Void
}
