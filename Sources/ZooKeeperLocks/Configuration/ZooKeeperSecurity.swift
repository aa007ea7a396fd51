public import DistributedLocks

/// How connections to ZooKeeper servers are encrypted. Servers require a client certificate by default
/// (`ssl.clientAuth`).
public typealias ZooKeeperTLS = ServerTLS

/// The user and password for ZooKeeper; see ``ZooKeeperAuthentication``. There is always a user, whose name has no
/// colon, spaces or control characters.
public typealias ZooKeeperCredentials = ServerCredentials
