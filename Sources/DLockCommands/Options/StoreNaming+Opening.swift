import DistributedLocks
import LockStores
import Logging

extension StoreNaming {
    /// Opens the store and a service on it.
    ///
    /// - Parameters:
    ///   - choice: The store, if it is known already.
    ///   - quiet: Whether to suppress warnings.
    ///   - configure: Changes how the service behaves.
    /// - Returns: The service.
    /// - Throws: ``LockError``.
    func openService(
        _ choice: StoreChoice? = nil,
        quiet: Bool = false,
        _ configure: (inout LockConfiguration) -> Void = { _ in }
    ) throws -> LockService {
        try openStore(choice, quiet: quiet, configure).service
    }

    /// The same, for a command that passes its store on to other processes.
    func openStore(
        _ choice: StoreChoice? = nil,
        quiet: Bool,
        _ configure: (inout LockConfiguration) -> Void
    ) throws -> OpenedStore {
        try openStore(choice ?? self.choice, storeLogger: quiet ? .silent : .console, configure)
    }

    /// The same, for a command that reports the warnings itself.
    func openStore(
        _ choice: StoreChoice,
        storeLogger: Logger,
        _ configure: (inout LockConfiguration) -> Void
    ) throws -> OpenedStore {
        var configuration = LockConfiguration()
        configuration.logger = .silent
        configuration.tokenOffset = try Self.tokenOffset
        configure(&configuration)
        let store = try choice.store.open(storeLogger)
        return OpenedStore(
            store: store,
            service: LockService(store, configuration: configuration),
            pinnedURL: store.pinnedURL ?? choice.store.url,
            storeForRelease: store.pinnedURL.map { ByteString($0) } ?? writtenStore
        )
    }

    /// What is added to all fencing tokens: `DLOCK_TOKEN_OFFSET`.
    private static var tokenOffset: UInt64 {
        get throws(LockError) {
            guard let text = EnvironmentVariable.text(of: "DLOCK_TOKEN_OFFSET") else { return 0 }
            guard let offset = UInt64(text), offset < 1 << 62 else {
                throw .invalid("DLOCK_TOKEN_OFFSET is \(text.debugDescription); it must be a number below 2^62")
            }
            return offset
        }
    }

    /// Opens the store, but does not make its folder.
    ///
    /// - Returns: The service; `nil` if the folder does not exist.
    /// - Throws: ``LockError``.
    func openIfPresent(quiet: Bool = false) throws -> LockService? {
        let choice = try choice
        return choice.store.isMissing() ? nil : try openService(choice, quiet: quiet)
    }

    /// Opens the store for a command that only reads or removes existing locks: a folder that does not exist holds
    /// none.
    ///
    /// - Returns: The service; one on an empty store if the folder does not exist.
    /// - Throws: ``LockError``.
    func openForLooking(quiet: Bool = false) throws -> LockService {
        try openIfPresent(quiet: quiet) ?? LockService(MemoryStore())
    }

    /// Opens the store for a lease from `dlock acquire`.
    ///
    /// - Returns: As ``openForLooking(quiet:)``.
    /// - Throws: ``LockError``, also if no store was named: the default store keeps no such leases.
    func openForLease(quiet: Bool = false) throws -> LockService {
        try checkStoreOfLease()
        return try openForLooking(quiet: quiet)
    }

    /// Refuses the default store for a lease from `dlock acquire`.
    func checkStoreOfLease() throws {
        guard try choice.isDefault else { return }
        throw LockError.invalid("no store is named; name the store of the lease with --store or DLOCK_STORE")
    }
}
