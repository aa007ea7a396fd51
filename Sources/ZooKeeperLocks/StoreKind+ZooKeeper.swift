public import DistributedLocks
public import NIOCore
import NetworkSupport

extension StoreKind {
    /// ZooKeeper ensembles.
    public static let zooKeeper = StoreKind.zooKeeper(eventLoopGroup: nil)

    /// The same kind, with stores on the application's event loops.
    public static func zooKeeper(eventLoopGroup: (any EventLoopGroup)?) -> StoreKind {
        StoreKind.server(
            forms: [
                Form(
                    "zookeeper://[user[:password]@]host[:port][,host[:port]...][/path][?option=value&...]",
                    "a ZooKeeper ensemble, and the node that the locks are below"
                ),
                Form("zookeepers://...", "the same with TLS"),
            ],
            passwordVariable: "DLOCK_ZOOKEEPER_PASSWORD",
            checks: { await ZooKeeperDiagnosis.run($0, $1) }
        ) { (configuration: ZooKeeperConfiguration, logger) throws(LockError) in
            try ZooKeeperStore(configuration, eventLoopGroup: eventLoopGroup, logger: logger)
        }
    }
}
