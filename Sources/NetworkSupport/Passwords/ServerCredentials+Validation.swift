import DistributedLocks

extension ServerCredentials {
    /// Checks the form of the credentials, without the server.
    ///
    /// - Parameters:
    ///   - service: The kind of server, for messages: `Redis`.
    ///   - needsUser: Whether the server has no default user, and takes no colon in the name of a user.
    /// - Throws: `LockError.invalid`, which contains neither the user nor the password.
    func validate(service: String, needsUser: Bool) throws(LockError) {
        if let provider = secret.provider {
            guard provider.timeout > .zero, provider.timeout <= .seconds(3_600) else {
                throw .invalid("the timeout of the password closure for \(service) must be above 0, and at most 1h")
            }
        } else if password.isEmpty {
            throw .invalid("the password for \(service) is empty; leave the credentials out if there is none")
        }
        guard let user else {
            guard !needsUser else { throw .invalid("a password for \(service) needs a user") }
            return
        }
        let isPlain = user.utf8.allSatisfy { $0 > 0x20 && $0 != 0x7F }
        guard !user.isEmpty, isPlain, !needsUser || !user.utf8.contains(UInt8(ascii: ":")) else {
            let colon = needsUser ? "a colon, " : ""
            throw .invalid("the user for \(service) is empty, or has \(colon)spaces or control characters in it")
        }
    }
}
