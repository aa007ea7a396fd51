public import DistributedLocks
import NetworkSupport

extension StoreKind {
    /// ZooKeeper ensembles.
    public static let zooKeeper = StoreKind.server(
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
        try ZooKeeperStore(configuration, logger: logger)
    }
}
