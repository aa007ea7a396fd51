public import DistributedLocks

extension LockService {
    /// Makes a service on the store that a URL names; it connects when it is first used.
    ///
    /// - Parameters:
    ///   - url: A URL, or the path of a folder with a slash in it: see ``StoreRegistry/store(at:environment:)``.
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
}
