import DistributedLocks

/// A service, and what other processes need to find its store.
struct OpenedStore {
    let store: any LockStore
    let service: LockService
    /// The URL without a password, and with the defaults that can change while the store is open.
    let pinnedURL: String
    /// `DLOCK_STORE` for a process that releases the locks; `nil` if it finds the same store by itself.
    let storeForRelease: ByteString?
}
