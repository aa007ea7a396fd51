public import DistributedLocks
public import NIOCore
import NetworkSupport

extension StoreKind {
    /// Redis and Valkey servers.
    public static let redis = StoreKind.redis(eventLoopGroup: nil)

    /// The same kind, with stores on the application's event loops.
    public static func redis(eventLoopGroup: (any EventLoopGroup)?) -> StoreKind {
        StoreKind.server(
            forms: [
                Form(
                    "redis://[user[:password]@]host[:port][,host[:port]...][/database][?option=value&...]",
                    "a Redis or Valkey server; of several hosts the first one that answers and can be written to"
                ),
                Form("rediss://...", "the same with TLS"),
                Form("redis+unix:///socket[?db=number&...], or unix://", "the same through a socket of this machine"),
                Form(
                    "redis+sentinel://[user[:password]@]sentinel[:port][,...]/name[/database][?...], or rediss+sentinel://",
                    "the primary that more than half of the sentinels know by that name"
                ),
                Form(
                    "redis+cluster://[user[:password]@]node[:port][,...][/database][?...], or rediss+cluster://",
                    "a cluster; one node, or one name for many, is enough"
                ),
                Form("valkey://, valkeys://, valkey+unix://, ...", "other names for these"),
            ],
            passwordVariable: "DLOCK_REDIS_PASSWORD",
            checks: { await RedisDiagnosis.run($0, $1) }
        ) { (configuration: RedisConfiguration, logger) throws(LockError) in
            try RedisStore(configuration, eventLoopGroup: eventLoopGroup, logger: logger)
        }
    }
}
