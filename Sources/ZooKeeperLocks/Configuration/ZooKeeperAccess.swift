/// The ACL of the nodes that are created.
public enum ZooKeeperAccess: String, CaseIterable, Hashable, Sendable {
    /// The ACL of the URL's path; if that does not exist yet, of its nearest parent. An identity that may create nodes
    /// there gets all permissions, since it could not release its locks otherwise.
    case inherit
    /// All permissions for all clients (`world:anyone`), as with Curator and kazoo by default.
    case open
    /// All permissions for clients that have authenticated as this client has, none for other clients. Needs
    /// credentials or a client certificate.
    case creator
}
