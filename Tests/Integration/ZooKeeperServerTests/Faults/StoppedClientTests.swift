import Testing
import ZooKeeperLocks

@testable import ServerSupport

/// Holders with two nodes that are stopped, or killed.
@Suite(.timeLimit(.minutes(10))) struct StoppedClientTests {
    @Test func `A holder that is stopped for longer than its session does nothing after that`() async throws {
        try await ZooKeeperScene.with(.init(recipe: .both)) { try await $0.survivePausedHolder() }
    }

    @Test func `A holder that is killed keeps its lock until its session ends`() async throws {
        try await ZooKeeperScene.with(.init(recipe: .both)) { try await $0.surviveKilledHolder() }
    }
}
