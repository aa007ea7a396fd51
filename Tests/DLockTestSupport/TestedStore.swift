import Foundation
import LinuxTestSupport

@testable import PostgresServerSupport

/// The stores that the command is tested with.
enum TestedStore: String, CaseIterable {
    case folder, redis, zookeeper, postgres

    static let servers = [redis, zookeeper, postgres]

    /// Gives the body a command with an empty store of this kind; `session` is the timeout of sessions in ZooKeeper.
    func with(session: String = "20s", _ body: (CommandLineTool) async throws -> Void) async throws {
        switch self {
        case .folder: try await body(CommandLineTool())
        case .redis: try await RedisServer.with { try await body($0.tool) }
        case .zookeeper: try await body(ZooKeeperServer.shared().tool(session: session))
        case .postgres: try await body(TestSchema.new().tool)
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

extension TestSchema {
    /// A command with its locks in this schema, as a role that needs no password.
    fileprivate var tool: CommandLineTool {
        CommandLineTool(store: "postgres://admin@\(server.address)/shop?lock-schema=\(name)")
    }
}
