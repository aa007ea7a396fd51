import DistributedLocks

#if Kubernetes
    import KubernetesLocks
#endif
#if Postgres
    import PostgresLocks
#endif
#if Redis
    import RedisLocks
#endif
#if ZooKeeper
    import ZooKeeperLocks
#endif

extension StoreRegistry {
    /// The embedded stores, and these stores on servers.
    private init(servers: [StoreKind]) {
        let disabled = StoreTrait.all.filter { trait in !servers.contains { $0.name == trait.storeName } }
        self.init([.file] + servers + [.memory], disabledStores: disabled)
    }
}

#if Redis || ZooKeeper || Postgres || Kubernetes
    public import NIOCore

    extension StoreRegistry {
        /// All kinds of stores of this package whose traits (`Redis`, `ZooKeeper`, `Postgres`, `Kubernetes`) are
        /// enabled.
        public static let standard = StoreRegistry(eventLoopGroup: nil)

        /// The kinds of ``standard``, with the stores on servers on the application's event loops.
        ///
        /// - Parameter eventLoopGroup: A `MultiThreadedEventLoopGroup`, or one of its loops; SwiftNIO's shared group if
        ///   `nil`. Close the stores before it shuts down.
        public init(eventLoopGroup: (any EventLoopGroup)?) {
            var servers: [StoreKind] = []
            #if Redis
                servers.append(.redis(eventLoopGroup: eventLoopGroup))
            #endif
            #if ZooKeeper
                servers.append(.zooKeeper(eventLoopGroup: eventLoopGroup))
            #endif
            #if Postgres
                servers.append(.postgres(eventLoopGroup: eventLoopGroup))
            #endif
            #if Kubernetes
                servers.append(.kubernetes(eventLoopGroup: eventLoopGroup))
            #endif
            self.init(servers: servers)
        }
    }
#else
    extension StoreRegistry {
        /// Folders and memory. Each store on servers needs its trait: `Redis`, `ZooKeeper`, `Postgres`, `Kubernetes`.
        public static let standard = StoreRegistry(servers: [])
    }
#endif
