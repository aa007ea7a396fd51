import DistributedLocks

/// The messages of a `dlock run` or `dlock acquire` that waits inside the command of another `dlock`.
struct NestingWarnings: Sendable {
    /// The locks that enclosing `dlock` processes hold in the same store.
    let outerHolds: [OuterHold]
    let isForPool: Bool
    let quiet: Bool

    /// Makes a service check for deadlocks with the enclosing locks, and report them.
    func configure(_ configuration: inout LockConfiguration) {
        configuration.outerHolds = outerHolds
        if quiet { return }
        configuration.onDeadlock = { name, deadlock in Console.error(text(of: deadlock, waitingFor: name)) }
    }

    /// Warns of an exclusive request that waits for its own parent.
    func warn(ofWaitingFor names: [LockName], in service: LockService) async {
        if quiet || isForPool { return }
        for name in Set(outerHolds.map(\.name)).intersection(names).sorted() {
            guard await service.statusForMessage(of: name)?.isHeld(by: outerHolds) == true else { continue }
            Console.error("an enclosing dlock holds \"\(name)\"; waiting for it to end")
        }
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
