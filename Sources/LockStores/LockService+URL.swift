public import DistributedLocks

extension LockService {
    /// Makes a service on the store that a URL names; it connects when it is first used.
    ///
    /// - Parameters:
    ///   - url: A URL, the path of a folder with a slash in it, or `local`: see
    ///     ``StoreRegistry/store(at:environment:)``.
    ///   - configuration: How the service behaves. The store logs where the service does.
    ///   - registry: The kinds of stores that the URL can name.
    /// - Throws: `LockError.invalid` for an invalid URL.
    public convenience init(
        url: String,
        configuration: LockConfiguration = LockConfiguration(),
        registry: StoreRegistry = .standard
    ) throws(LockError) {
        let store = try registry.store(at: url).open(configuration.logger)
        self.init(store, configuration: configuration)
    }

    /// Makes a service on the store that a URL names, with a password that expires, such as an access token.
    ///
    /// ```swift
    /// let locks = try LockService(url: "rediss://locks@db1") { try await accessToken() }
    /// ```
    ///
    /// The closure is called for each login, like that of `ServerCredentials`. It takes precedence over passwords in
    /// the environment, and is not used for Redis sentinels. Stores without passwords (memory, files, Kubernetes) never
    /// call it.
    ///
    /// - Parameters:
    ///   - url: A URL with the user, and without a password.
    ///   - configuration: How the service behaves. The store logs where the service does.
    ///   - registry: The kinds of stores that the URL can name.
    ///   - passwordTimeout: The timeout for one call of the closure. Keep it well below the lease.
    ///   - password: Returns the password. Cache it there if that is expensive.
    /// - Throws: `LockError.invalid` for an invalid URL, and for one that names a password. `LockError.unsupported` for
    ///   a store of another package that has passwords.
    public convenience init(
        url: String,
        configuration: LockConfiguration = LockConfiguration(),
        registry: StoreRegistry = .standard,
        passwordTimeout: Duration = .seconds(5),
        password: @escaping @Sendable () async throws -> String
    ) throws(LockError) {
        guard let kind = registry.kind(of: url.withoutUnseenEnds), let variable = kind.passwordVariable else {
            try self.init(url: url, configuration: configuration, registry: registry)
            return
        }
        // A URL with a user is valid only with a password. The closure replaces this one.
        let named = try registry.store(at: url) { $0 == variable ? "placeholder" : processVariable($0) }
        guard let open = named.openWithPassword else {
            throw .unsupported(store: kind.name, feature: "a password closure")
        }
        let store = try open(PasswordProvider(timeout: passwordTimeout, password), configuration.logger)
        self.init(store, configuration: configuration)
    }
}
