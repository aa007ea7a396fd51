import DistributedLocks
import TestSupport
import ZooKeeperLocks

extension StoreKind {
    /// The findings about a ZooKeeper store, where no check is about the speed of this machine.
    static func diagnose(zooKeeper url: String, _ options: String = "") async throws -> [Finding] {
        try await zooKeeper.diagnose("\(url)?timeout=1m\(options)")
    }
}
