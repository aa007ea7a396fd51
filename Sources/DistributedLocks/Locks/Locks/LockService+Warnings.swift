import Logging

// An "enclosing" `dlock` is one whose command has started this process, as in `dlock run report -- ./program`. It keeps
// its lock until that command ends, so the program can never get the same lock.
//
// The library warns, once in a process, of a request that waits without a timeout and of a job that is skipped. A
// request that gives up reports only its timeout. The enclosing locks are known only through `DLOCK_HELD`.

extension LockService {
    /// Gives a warning, unless this process has had one of its kind.
    func warnOnce(_ warning: UsageWarning) {
        guard configuration.givenWarnings.insert(warning) else { return }
        configuration.onWarning?(warning)
        configuration.logger.warning("\(warning)", metadata: [LockMetadata.name: "\(warning.name)"])
    }

    /// Whether an enclosing `dlock` may hold a lock of this name, in any store.
    @inline(__always)
    func mayBeEnclosed(_ name: LockName) -> Bool {
        !configuration.enclosingHolds.isEmpty && configuration.enclosingHolds.contains { $0.name == name }
    }

    /// Gives a warning if the enclosing `dlock` processes alone keep a request from getting its lock.
    func warnIfEnclosed(_ lock: DistributedLock, _ warning: UsageWarning) async {
        guard mayBeEnclosed(lock.name), !configuration.givenWarnings.contains(warning) else { return }
        // Only the store knows: the hold may be in another store, or have ended while this process goes on.
        guard let status = try? await store.status(of: lock.name) else { return }
        if status.blocks(lock.mode, through: configuration.enclosingHolds) { warnOnce(warning) }
    }

    /// The action for a request without a timeout that is queued: `onQueued`, and the check for an enclosing `dlock`.
    @inline(never)
    func checkingEnclosure(
        of lock: DistributedLock,
        _ onQueued: (@Sendable (Contention) -> Void)?
    ) -> @Sendable (Contention) -> Void {
        { [self] contention in
            onQueued?(contention)
            Task(executorPreference: configuration.taskExecutor) {
                await self.warnIfEnclosed(lock, .waitsForEnclosingHold(lock.name))
            }
        }
    }
}

extension LockStatus {
    /// The holders of this lock that are among the holds around this process.
    package func holders(among outer: [OuterHold]) -> [Participant] {
        holders.filter { holder in outer.contains { $0.name == name && $0.owner == holder.owner } }
    }

    /// Whether those holders alone keep a request in this mode waiting.
    package func blocks(_ mode: LockMode, through outer: [OuterHold]) -> Bool {
        let modes = holders(among: outer).map(\.mode)
        if modes.contains(.exclusive) { return true }
        switch mode {
        case .exclusive: return !modes.isEmpty
        case .shared: return false
        case .permit(let limit): return modes.count(where: { $0 == mode }) >= limit
        }
    }
}
