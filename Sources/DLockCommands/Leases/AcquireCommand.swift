import ArgumentParser
import DistributedLocks

/// `dlock acquire`.
struct AcquireCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "acquire",
        abstract: "Take a lock for some time, without a process that holds it.",
        usage: "dlock acquire [<options>] --ttl <duration> <name>",
        discussion: """
            Example:
              lease=$(dlock acquire deploy --ttl 10m)
              ./step1 && dlock renew "$lease" && ./step2
              dlock release "$lease"

            Prints a lease, with which any machine can renew, check and release the lock. The lock is free when --ttl has passed, even \
            if a step still runs: choose a time that is longer than any step. If one process can run all steps, 'dlock run' is safer.

            Works with Redis, Valkey and PostgreSQL. With the other stores a lock ends with its process.
            """
    )

    @OptionGroup var store: StoreOptions
    @Option(
        help: ArgumentHelp("Hold the lock for this long, unless it is renewed.", valueName: "duration"),
        transform: DurationArgument.read
    )
    var ttl: Duration
    @OptionGroup var waiting: WaitOptions
    @Flag(help: "Share the lock with other commands that use --shared.")
    var shared = false
    @Option(help: ArgumentHelp("Share the lock between at most this many holders.", valueName: "number"))
    var permits: Int?
    @Option(help: ArgumentHelp("The name of this holder for other users.", valueName: "text"))
    var label: String?
    @Flag(help: "Print JSON.")
    var json = false
    @OptionGroup var lock: NameArgument

    func validate() throws {
        guard !(shared && permits != nil) else { throw ValidationError("--shared and --permits contradict each other") }
    }

    func run() async throws {
        let signals = try SignalSource.started()
        if !waiting.quiet { NameArgument.warn(of: [lock.name]) }
        let service = try store.openService(quiet: waiting.quiet) { configuration in
            // This process ends at once, and others would look for it in vain.
            configuration.holder.processID = nil
            configuration.holder.label = label
        }
        try service.checkDetaching()
        let (lease, signal) = await signals.interrupting { try await acquire(service) }
        if let signal {
            // The lock may have been granted in the meantime.
            if let lease = try? lease.get() { await giveBack(lease, service) }
            await service.close()
            ChildExit.signalled(signal).endThisProcess()
        }
        do {
            try await hand(out: lease.get(), service)
        } catch let error as LockError where error.isConflict {
            waiting.giveUp(error)
        }
        await service.close()
    }

    private func acquire(_ service: LockService) async throws -> DetachedLease {
        let name = try lock.lockName
        let lock = try service.lock(name, permits: permits, isShared: shared, options: LockOptions(ttl: ttl))
        let line = WaitingLine(isEnabled: !waiting.quiet)
        return try await line.whileWaiting(status: { try await service.status(of: $0) }) { onQueued in
            try await lock.acquire(timeout: waiting.timeout) { onQueued(name, $0) }.detach()
        }
    }

    /// Prints the lease. If that fails, releases the lock, since no user knows its lease.
    private func hand(out lease: DetachedLease, _ service: LockService) async throws {
        let text = json ? JSONValue(lease, remaining: lease.ttl).document : lease.description
        let error = Console.write(text + "\n", to: 1)
        guard error != 0 else { return }
        await giveBack(lease, service)
        Console.endWithoutOutput(error)
    }

    private func giveBack(_ lease: DetachedLease, _ service: LockService) async {
        do {
            try await service.release(lease)
        } catch LockError.lost {
            // The lock is free.
        } catch {
            Console.error("\"\(lease.name)\" may stay locked for \(ttl.shortText); the release has failed: \(error)")
        }
    }
}
