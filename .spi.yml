version: 1
builder:
  configs:
    - documentation_targets: [DistributedLocks, DistributedLocksTesting, HistoryChecking, LockStores, PostgresLocks, RedisLocks, ZooKeeperLocks]
