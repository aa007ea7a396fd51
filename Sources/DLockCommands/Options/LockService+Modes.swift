import DistributedLocks

extension LockService {
    /// The locks of some names from the command line, in the mode that `--permits` and `--shared` ask for.
    func group(_ names: [LockName], permits: Int?, isShared: Bool, options: LockOptions) throws -> LockGroup {
        let locks = try names.map { name in
            if let permits { return try semaphore(name, permits: permits, options: options).permit }
            return isShared ? readWriteLock(name, options: options).read : lock(name, options: options)
        }
        return try LockGroup(locks)
    }
}
