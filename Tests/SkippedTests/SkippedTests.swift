import Testing

/// Stands for the `integrationTests` of Package.swift, which only `scripts/test` builds.
@Suite struct SkippedTests {
    @Test(.disabled("needs Linux, and in part root: run scripts/test"))
    func `FileProcessTests, LinuxTestSupportTests`() {}

    @Test(.disabled("needs Linux, servers, Python and tmux: run scripts/test"))
    func `DLockProcessTests`() {}

    @Test(.disabled("needs Linux, Redis, Valkey and Python: run scripts/test"))
    func `RedisServerTests, RedisTopologyTests`() {}

    @Test(.disabled("needs Linux, PostgreSQL and PgBouncer: run scripts/test"))
    func `PostgresServerTests`() {}

    @Test(.disabled("needs Linux, kube-apiserver and etcd: run scripts/test"))
    func `KubernetesServerTests`() {}

    @Test(.disabled("needs Python: run scripts/test"))
    func `ExampleDatabaseTests`() {}

    @Test(.disabled("needs Lua 5.1: run scripts/test"))
    func `RedisFakeTests, RedisSimulationTests`() {}

    @Test(.disabled("needs Linux, ZooKeeper and Python: run scripts/test"))
    func `ZooKeeperServerTests, ZooKeeperEnsembleTests, ZooKeeperLoadTests, ZooKeeperFakeTests`() {}

    @Test(.disabled("takes a long time: run scripts/test"))
    func `ZooKeeperSimulationTests`() {}

    @Test(.disabled("needs Linux and all servers: run scripts/test"))
    func `ConformanceTests, ChaosTests`() {}
}
