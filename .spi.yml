version: 1
builder:
  configs:
    - documentation_targets: [DistributedLocks, DistributedLocksTesting, HistoryChecking, KubernetesLocks, LockStores, PostgresLocks, RedisLocks, ZooKeeperLocks]
