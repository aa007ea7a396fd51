/// What to tell a user whom the servers refuse. It depends on the login that the client has already tried.
extension ZooKeeperConfiguration {
    /// For a server that serves only authenticated clients.
    var loginAdvice: String {
        switch (credentials, authentication) {
        case (nil, _): "name a user and password, and add auth=sasl to the URL for SASL (Kerberos is not supported)"
        case (_, .digest): "if it requires SASL, add auth=sasl to the URL (Kerberos is not supported)"
        case (_, .sasl): "it enforces another scheme than SASL; for the scheme digest, remove auth=sasl from the URL"
        }
    }

    /// For a node whose ACL excludes this client.
    var permissionAdvice: String {
        switch (credentials, authentication) {
        case (nil, _): "name a user of the ACL, and add auth=sasl to the URL for a sasl: ACL"
        case (_, .digest): "check the user and password, and add auth=sasl to the URL for a sasl: ACL"
        case (_, .sasl): "check that the ACL has this SASL user, or remove auth=sasl from the URL for a digest: ACL"
        }
    }

    /// For a server that finds no identity to put into the ACL of a new node.
    var creatorAdvice: String {
        authentication == .sasl
            ? "acl=creator needs SASLAuthenticationProvider as an authProvider of the servers"
            : "acl=creator needs a user or client certificate that the servers accept"
    }
}
