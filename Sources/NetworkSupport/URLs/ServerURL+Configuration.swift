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
        try configuration.read(options: options)
        let (service, lacksUser) = (Configuration.service, Configuration.needsUser && user == nil)
        let password = try Password.find(
            written: password,
            file: options["password-file"],
            variable: options["password-env"],
            // The variable does not say for which server it is: where users are needed, for one whose URL names a user.
            fallback: lacksUser ? nil : fallback,
            environment: environment
        )
        guard password != nil || user == nil || user == Configuration.userWithoutLogin else {
            throw .invalid("a user for \(service) needs a password: \(Self.passwordAdvice(fallback, environment))")
        }
        guard password == nil || !lacksUser else {
            throw .invalid("a password for \(service) needs a user: \(Configuration.plainScheme)://user@host")
        }
        configuration.credentials = password.map { ServerCredentials(user: user, secret: $0) }
    }

    private static func passwordAdvice(_ variable: String?, _ environment: ((String) -> String?)?) -> String {
        let options = "use password-file or password-env"
        guard let variable else { return options }
        let environment = environment ?? processVariable
        return RemovedPassword.advice(for: variable, schemes: Configuration.schemes, environment: environment)
            ?? "\(options), or set \(variable)"
    }

    /// The user and password for a second kind of server, by the options `user`, `password-file` and `password-env`
    /// behind a prefix.
    package func credentials(prefix: String, environment: ((String) -> String?)?) throws(LockError)
        -> ServerCredentials?
    {
        let user = options[prefix + "user"]
        let password = try Password.find(
            written: nil,
            file: options[prefix + "password-file"],
            variable: options[prefix + "password-env"],
            fallback: nil,
            environment: environment
        )
        guard password != nil || user == nil else {
            throw .invalid("a user needs a password: use \(prefix)password-file or \(prefix)password-env")
        }
        return password.map { ServerCredentials(user: user, secret: $0) }
    }
}
