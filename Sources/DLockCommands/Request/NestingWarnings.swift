import DistributedLocks

/// The warnings of a `dlock` that runs inside the command of another, "enclosing" one, as in
/// `dlock run a -- dlock run a -- job`.
///
/// The enclosing `dlock` keeps its lock until its command ends, so the inner one may wait for ever. This type explains
/// such a wait to the user, and does not end it.
struct NestingWarnings: Sendable {
    /// The locks that enclosing `dlock` processes hold in the same store.
    let outerHolds: [OuterHold]
    /// Whether the request is for resources of a pool (`--one-of`), whose users share the lock of the pool's name.
    let isForPool: Bool
    /// Whether `--quiet` hides the warnings of a wait. It does only if a timeout ends that wait.
    let quiet: Bool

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

    /// Warns of a request that waits for its own parent.
    func warn(of request: Request, in service: LockService) async {
        if quiet || isForPool { return }
        for name in Set(request.names).sorted() {
            guard await parentBlocks(request, on: name, in: service) else { continue }
            Console.error("an enclosing dlock holds \"\(name)\"; waiting for it to end")
        }
    }

    /// Warns of a job that is skipped because its own parent runs it. Also with `--quiet`: the job would never run.
    func warnOfSkip(_ request: Request, in service: LockService) async {
        guard await parentBlocks(request, on: request.name, in: service) else { return }
        Console.error(UsageWarning.skippedForEnclosingHold(request.name).description)
    }

    /// Whether the enclosing `dlock` processes alone keep the request from getting this lock.
    func parentBlocks(_ request: Request, on name: LockName, in service: LockService) async -> Bool {
        guard outerHolds.contains(where: { $0.name == name }) else { return false }
        guard let status = await service.statusForMessage(of: name) else { return false }
        return status.blocks(isForPool ? .shared : request.lockMode, through: outerHolds)
    }

    private func text(of deadlock: Contention.Deadlock, waitingFor name: LockName) -> String {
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
