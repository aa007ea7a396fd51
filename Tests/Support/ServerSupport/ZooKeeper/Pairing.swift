import Testing
import ZooKeeperLocks

/// Other client libraries, and the recipe with which this library and they exclude each other.
struct Pairing: Sendable, CustomTestStringConvertible {
    let clients: [PeerProcess.Client]
    let recipe: ZooKeeperRecipe

    init(_ clients: PeerProcess.Client..., recipe: ZooKeeperRecipe) {
        self.clients = clients
        self.recipe = recipe
    }

    /// All that are documented to work, with one client at a time.
    static let pairs = [
        Pairing(.kazooAwareOfCurator, recipe: .curator), Pairing(.kazoo, recipe: .kazoo),
        Pairing(.kazoo, recipe: .both),
        Pairing(.curator, recipe: .curator), Pairing(.curator, recipe: .both),
    ]

    /// Ours are between two kinds that do not exclude each other.
    static let all = pairs + [Pairing(.kazooAwareOfCurator, .curator, recipe: .curator)]

    var testDescription: String { "\(clients.map(\.rawValue).joined(separator: " and ")) with recipe=\(recipe)" }
}
