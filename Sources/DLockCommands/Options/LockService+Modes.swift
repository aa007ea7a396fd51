import DistributedLocks

extension LockService {
    /// The lock that `--permits` and `--shared` ask for.
    func lock(_ name: LockName, permits: Int?, isShared: Bool, options: LockOptions) throws -> DistributedLock {
        if let permits { return try semaphore(name, permits: permits, options: options).permit }
        return isShared ? readWriteLock(name, options: options).read : lock(name, options: options)
    }
}
