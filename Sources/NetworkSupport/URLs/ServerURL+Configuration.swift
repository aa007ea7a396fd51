package import DistributedLocks

extension ServerURL {
    /// Applies the options of the URL, and the user and password that it gives or names.
    ///
    /// - Parameters:
    ///   - configuration: Has the servers of the URL already, and TLS if the scheme says so.
    ///   - fallback: The environment variable that counts if the URL names no password.
    ///   - environment: Looks environment variables up; those of this process if `nil`.
    /// - Throws: `LockError.invalid` that names the option, or says that the user or the password is missing.
    package func apply(
        to configuration: inout Configuration,
        fallback: String?,
        environment: ((String) -> String?)?
    ) throws(LockError) {
        for option in Configuration.options {
            if let value = options[option.option.name] { try option.read(value, &configuration) }
        }
        let (service, lacksUser) = (Configuration.service, Configuration.needsUser && user == nil)
        let password = try Password.find(
            written: password,
            file: options["password-file"],
            variable: options["password-env"],
            // The variable does not say for which server it is: where users are needed, for one whose URL names a user.
            fallback: lacksUser ? nil : fallback,
            environment: environment
        )
        guard password != nil || user == nil else {
            let more = fallback.map { ", or set \($0)" } ?? ""
            throw .invalid("a user for \(service) needs a password: use password-file or password-env\(more)")
        }
        guard password == nil || !lacksUser else {
            throw .invalid("a password for \(service) needs a user: \(Configuration.plainScheme)://user@host")
        }
        configuration.credentials = password.map { ServerCredentials(user: user, secret: $0) }
    }
}
