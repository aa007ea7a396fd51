package import DistributedLocks
package import Logging

extension StoreKind {
    /// Describes a kind of store on servers.
    ///
    /// - Parameters:
    ///   - forms: How its URLs look.
    ///   - example: The shortest URL, if it has no host.
    ///   - passwordVariable: The environment variable of a password that a URL says nothing about.
    ///   - checks: Examines the servers of a configuration.
    ///   - open: Opens the store of a configuration.
    /// - Returns: The kind, with the schemes and options of the configuration.
    package static func server<Configuration: ServerConfiguration>(
        forms: [Form],
        example: String? = nil,
        passwordVariable: String?,
        checks: @escaping @Sendable (Configuration, Checkup) async -> [Finding],
        open: @escaping @Sendable (Configuration, Logger) throws(LockError) -> any LockStore
    ) -> StoreKind {
        var kind = StoreKind(
            name: Configuration.service,
            schemes: Configuration.schemes,
            forms: forms,
            example: example ?? "\(Configuration.plainScheme)://host",
            options: Configuration.options.map(\.option),
            passwordVariable: passwordVariable
        ) { (url, environment) throws(LockError) in
            let read = try Configuration(url: url, fallbackPasswordVariable: passwordVariable, environment: environment)
            var store = NamedStore(url: read.publicURL, hasWrittenPassword: read.hasWrittenPassword) {
                (logger) throws(LockError) in try open(read, logger)
            }
            store.openWithPassword = { (provider, logger) throws(LockError) in
                try open(read.withPassword(from: provider), logger)
            }
            store.checks = { await checks(read, $0) }
            return store
        }
        kind.isOtherNotation = { Configuration.isOtherNotation($0) }
        return kind
    }
}

extension ServerConfiguration {
    /// The configuration of a URL that names no password, with that of a closure.
    fileprivate func withPassword(from provider: PasswordProvider) throws(LockError) -> Self {
        switch credentials?.secret.source {
        case nil, .fallback: break
        case .given, .file, .variable, .provider:
            throw .invalid("give one password: by the closure, in the URL, by password-file, or by password-env")
        }
        let password = Password("", source: .provider(provider))
        let credentials = ServerCredentials(user: credentials?.user, secret: password)
        try credentials.validate(service: Self.service, needsUser: Self.needsUser)
        var configuration = self
        configuration.credentials = credentials
        return configuration
    }
}
