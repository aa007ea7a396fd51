import ArgumentParser
import DistributedLocks

/// `dlock wait`.
///
/// It usually returns as soon as the lock is free, because the store notifies it. It can be a second late if the lock
/// changes all the time, or the store cannot notify. On PostgreSQL it notices a shortened lease up to 5 s late.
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

    func validate() throws {
        try NameArgument.checkEnds(of: lock.lockName)
    }

    func run() async throws {
        try SignalSource.obeyDefaults()
        do {
            try await wait(for: lock.lockName)
        } catch let error as LockError where error.isConflict {
            waiting.giveUp(error)
        }
    }

    /// For a store that does not signal, and for a lock that changes all the time.
    private static let interval = PollInterval(.milliseconds(20) ... .seconds(1))

    private func wait(for name: LockName) async throws {
        let line = WaitingLine(isEnabled: !waiting.quiet)
        let deadline = waiting.timeout.map(line.clock.now.advanced(by:))
        if !waiting.quiet { NameArgument.warn(of: name.text) }
        let service = try store.openForLooking(quiet: waiting.quiet)
        let limit = service.waitLimit(timeout: waiting.timeout)
        let follower = StatusFollower(service, polls: Self.interval, throttle: Self.interval)
        let currentStatus: @Sendable (LockName) async throws -> LockStatus = {
            try await follower.status(of: .holders($0))
        }
        try await line.whileWaiting(status: currentStatus) { onQueued in
            var isWaiting = false
            while true {
                let isLast = deadline.map { $0 <= line.clock.now } ?? false
                // A timeout must not rest on a cached status.
                if isLast { follower.forget() }
                let status: LockStatus
                do {
                    status = try await service.outages.retrying(name, limit) { _ in try await currentStatus(name) }
                } catch {
                    throw service.explainingShortWait(error, limit)
                }
                let contention = Contention(holders: status.holders.map(\.holder))
                if status.holders.isEmpty, !status.isPool { return }
                if waiting.noWait { throw LockError.busy(name, contention) }
                if isLast { throw LockError.timedOut(name, after: waiting.wait ?? .zero, contention) }
                if !isWaiting { onQueued(name, contention) }
                isWaiting = true
                try await follower.waitForChange(until: deadline)
            }
        }
        await service.close()
    }
}
