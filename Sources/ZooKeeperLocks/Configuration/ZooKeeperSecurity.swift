public import DistributedLocks

/// How connections to ZooKeeper servers are encrypted. Servers require a client certificate by default
/// (`ssl.clientAuth`).
public typealias ZooKeeperTLS = ServerTLS

/// The user and password for ZooKeeper; see ``ZooKeeperAuthentication``. The user is required. Its name has
/// no colon, spaces or control characters.
public typealias ZooKeeperCredentials = ServerCredentials
