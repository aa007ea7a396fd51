import CDLockChild
import DistributedLocks
import SystemCLibrary

/// Explains the waits of a `dlock` that runs inside an "enclosing" one: in its command, as in
/// `dlock run a -- dlock run b -- job`, or in a script that has called `dlock hold`.
struct NestingWarnings: Sendable {
    /// The locks that enclosing `dlock` processes hold in the same store.
    let outerHolds: [OuterHold]
    /// Whether the request is for resources of a pool (`--one-of`), whose users share the lock of the pool's name.
    let isForPool: Bool
    /// Whether `--quiet` hides the warnings of a wait. It does only if a timeout ends that wait.
    let quiet: Bool
    /// Whether this is the keeper of a `dlock hold`. It closes the script's descriptors, but its parent has them.
    var isKeeper = false

    init(_ request: Request, outerHolds: [OuterHold]) {
        self.outerHolds = outerHolds
        isForPool = request.pool.isGiven
        quiet = request.quiet && request.timeout != nil
    }

    /// Makes a service check for deadlocks with the enclosing locks, and report them.
    func configure(_ configuration: inout LockConfiguration) {
        configuration.outerHolds = outerHolds
        // This type replaces the library's warnings, which know nothing of `--quiet`, pools or timeouts.
        configuration.enclosingHolds = []
        if quiet { return }
        configuration.onDeadlock = { name, deadlock in Console.error(text(of: deadlock, waitingFor: name)) }
    }

    /// Whether the enclosing `dlock` processes alone keep the request from getting this lock.
    func parentBlocks(_ request: Request, on name: LockName, in service: LockService) async -> Bool {
        guard outerHolds.contains(where: { $0.name == name }) || hasDescriptor(of: nil) else { return false }
        guard let status = await service.statusForMessage(of: name) else { return false }
        let enclosing = outerHolds + holdsOfScript(in: status)
        guard isForPool else { return status.blocks(request.lockMode, through: enclosing) }
        let left = Set(request.pool.resources).subtracting(status.holders(among: enclosing).compactMap(\.resource))
        return status.blocks(.shared, through: enclosing) || left.count < request.pool.count ?? 1
    }

    /// The holders whose descriptor this `dlock` has inherited. `dlock hold` cannot set a variable for its script.
    private func holdsOfScript(in status: LockStatus) -> [OuterHold] {
        status.holders.compactMap { holder in
            guard let mark = holder.holder.holdMark, hasDescriptor(of: mark) else { return nil }
            return holder.owner.map { OuterHold(name: status.name, owner: $0) }
        }
    }

    /// Without a mark, the descriptor of any hold counts.
    private func hasDescriptor(of mark: HoldMark?) -> Bool {
        dlock_hold_is_shared_with(isKeeper ? getppid() : getpid(), Int64(clamping: mark?.offset ?? 0))
    }

    func text(of deadlock: Contention.Deadlock, waitingFor name: LockName) -> String {
        if isForPool, deadlock.name == name {
            return """
                a deadlock: this dlock waits for the pool "\(name)" inside a dlock that holds it, and cannot be served \
                before a holder gives up; instead of nesting, request all resources at once, with --count
                """
        }
        return """
            a deadlock: this dlock waits for "\(name)", whose holder \(deadlock.holder) waits for "\(deadlock.name)", \
            which an enclosing dlock holds
            """
    }
}
