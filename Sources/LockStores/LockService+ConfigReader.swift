#if ConfigurationSupport
    public import Configuration
    public import DistributedLocks

    extension LockService {
        /// Makes a service from a reader of swift-configuration; it connects when it is first used.
        ///
        /// It needs the trait `ConfigurationSupport`. With `reader.scoped(to: "dlock")` and the environment, the key
        /// `store` is `DLOCK_STORE`, as for the command.
        ///
        /// | key | value |
        /// |---|---|
        /// | `store` | the URL of the store, or `local`; required, and secret |
        /// | `password` | for a URL that names none; secret |
        /// | `ttl`, `releaseTimeout`, `cleanupTimeout` | a duration such as `30s`, or a number of seconds |
        /// | `label` | what other clients see of this holder |
        /// | `tokenOffset` | a whole number |
        ///
        /// - Parameters:
        ///   - reader: The reader. Each key is read once.
        ///   - configuration: The defaults for keys that the reader lacks.
        ///   - registry: The kinds of stores that the URL can name.
        /// - Throws: `LockError.invalid` without a store, and for an invalid value.
        public convenience init(
            reader: ConfigReader,
            configuration: LockConfiguration = LockConfiguration(),
            registry: StoreRegistry = .standard
        ) throws(LockError) {
            var configuration = configuration
            configuration.ttl = try reader.duration("ttl") ?? configuration.ttl
            configuration.releaseTimeout = try reader.duration("releaseTimeout") ?? configuration.releaseTimeout
            configuration.cleanupTimeout = try reader.duration("cleanupTimeout") ?? configuration.cleanupTimeout
            configuration.holder.label = reader.text("label") ?? configuration.holder.label
            configuration.tokenOffset = try reader.wholeNumber("tokenOffset") ?? configuration.tokenOffset
            let store = try registry.store(reader: reader).open(configuration.logger)
            self.init(store, configuration: configuration)
            try check(ttl: configuration.ttl)
        }
    }

    extension StoreRegistry {
        /// Finds the store that the keys `store` and `password` of a reader name. Nothing is opened.
        ///
        /// - Parameter reader: The reader.
        /// - Returns: The store.
        /// - Throws: `LockError.invalid` without a store, and as ``store(at:environment:)``.
        public func store(reader: ConfigReader) throws(LockError) -> NamedStore {
            // No default: servers that fell back to their own folders would not exclude each other.
            guard let url = reader.string(forKey: "store", isSecret: true) else {
                throw .invalid(
                    """
                    the configuration names no store for locks; set its key store to a server, such as redis://db1, or \
                    to local if only this user on this machine takes part
                    """
                )
            }
            let password = reader.text("password", isSecret: true)
            let variable = kind(of: url.withoutUnseenEnds)?.passwordVariable
            return try store(at: url) { name in (name == variable ? password : nil) ?? processVariable(name) }
        }
    }

    extension ConfigReader {
        /// A value as text, also if a file has it as a number.
        fileprivate func text(_ key: ConfigKey, isSecret: Bool = false) -> String? {
            string(forKey: key, isSecret: isSecret) ?? int(forKey: key, isSecret: isSecret).map { "\($0)" }
                ?? double(forKey: key, isSecret: isSecret).map { "\($0)" }
        }

        fileprivate func duration(_ key: ConfigKey) throws(LockError) -> Duration? {
            guard let text = text(key) else { return nil }
            guard case .duration(let duration) = WrittenDuration(text), duration > .zero else {
                throw .invalid("the key \(key) of the locks is \"\(text)\"; write a duration such as 500ms, 30s or 5m")
            }
            return duration
        }

        fileprivate func wholeNumber(_ key: ConfigKey) throws(LockError) -> UInt64? {
            guard let text = text(key) else { return nil }
            guard let number = UInt64(text.withoutUnseenEnds) else {
                throw .invalid("the key \(key) of the locks is \"\(text)\"; write a non-negative integer")
            }
            return number
        }
    }
#endif
