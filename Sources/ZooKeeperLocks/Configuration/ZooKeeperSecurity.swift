public import DistributedLocks

/// How connections to ZooKeeper servers are encrypted. Servers require a client certificate by default
/// (`ssl.clientAuth`).
public typealias ZooKeeperTLS = ServerTLS

/// The user and password for ZooKeeper; see ``ZooKeeperAuthentication``. Give both or neither. The user's name has
/// no colon, spaces or control characters.
public typealias ZooKeeperCredentials = ServerCredentials
