import Testing
import ZooKeeperLocks

@testable import ServerSupport

/// The shared scenario with the other recipes.
@Suite(.timeLimit(.minutes(10))) struct BrokenNetworkTests {
    @Test(arguments: [(ZooKeeperRecipe.kazoo, 1 as UInt64), (.both, 2)])
    func `Holders exclude each other, tokens grow, and no node is left behind`(_ recipe: ZooKeeperRecipe, seed: UInt64)
        async throws
    {
        let options = SceneOptions(session: .seconds(1), requestTimeout: .milliseconds(800), recipe: recipe)
        try await ZooKeeperScene.with(options) { try await $0.contendOnBrokenNetwork(seed: seed) }
    }
}
