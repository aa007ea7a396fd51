#ifndef TRAIT_IS_ENABLED
#error ZooKeeperLocks needs the trait ZooKeeper. Add "ZooKeeper" to traits: in your dependency on swift-distributed-locks, or to --traits.
#endif
