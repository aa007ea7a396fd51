import ArgumentParser
import DistributedLocks

/// `dlock wait`.
struct WaitCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "wait",
        abstract: "Wait until a lock is free, without acquiring it.",
        usage: "dlock wait [<options>] <name>",
        discussion: """
            Example:
              dlock wait backup && ./next-step

            Another command may acquire the lock a moment later: use 'dlock run' to hold it. This command does not join the \
            queue, so it delays no other waiter.
            """
    )

    @OptionGroup var store: StoreOptions
    @OptionGroup var waiting: WaitOptions
    @OptionGroup var lock: NameArgument

    func run() async throws {
        try SignalSource.obeyDefaults()
        do {
            try await wait(for: lock.lockName)
        } catch let error as LockError where error.isConflict {
            waiting.giveUp(error)
        }
    }

    private func wait(for name: LockName) async throws {
        let line = WaitingLine(isEnabled: !waiting.quiet)
        let start = line.clock.now
        var looks = LookSchedule(start: start, timeout: waiting.timeout, first: .milliseconds(20), longest: .seconds(1))
        if !waiting.quiet { NameArgument.warn(of: [lock.name]) }
        let service = try store.openForLooking(quiet: waiting.quiet)
        let limit = service.waitLimit(timeout: waiting.timeout)
        let cache = StatusCache(service)
        try await line.whileWaiting(status: cache.status) { onQueued in
            var isWaiting = false
            while true {
                // A timeout must not rest on a cached status.
                let isLast = waiting.timeout.map { $0 <= start.duration(to: line.clock.now) } ?? false
                let status = try await service.outages.retrying(name, limit) { _ in
                    try await isLast ? service.status(of: name) : cache.status(of: name)
                }
                let contention = Contention(holders: status.holders.map(\.holder))
                if status.holders.isEmpty, !status.isPool { return }
                if waiting.noWait { throw LockError.busy(name, contention) }
                guard let next = looks.next(at: line.clock.now) else {
                    throw LockError.timedOut(name, after: waiting.wait ?? .zero, contention)
                }
                if !isWaiting { onQueued(name, contention) }
                isWaiting = true
                try await line.clock.sleep(until: next)
            }
        }
        await service.close()
    }
}
