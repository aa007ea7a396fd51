/// How a client proves its user and password to the servers. Kerberos is not supported.
public enum ZooKeeperAuthentication: String, CaseIterable, Hashable, Sendable {
    /// The scheme `digest`, as with `addauth digest user:password`. The password is sent as it is. Servers accept any
    /// password, which only `digest:` ACLs check.
    case digest
    /// SASL DIGEST-MD5, for `sessionRequireClientSASLAuth` and `sasl:` ACLs. Client and server both prove that they know
    /// the password. Needs the trait `ZooKeeperSASL`.
    case sasl
}
