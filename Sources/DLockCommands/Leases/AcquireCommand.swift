import ArgumentParser
import DistributedLocks

/// `dlock acquire`.
struct AcquireCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "acquire",
        abstract: "Acquire a lock for a TTL, without a process that holds it.",
        usage: "dlock acquire [<options>] --ttl <duration> <name>",
        discussion: """
            Example:
              lease=$(dlock acquire deploy --ttl 10m)
              dlock run --lease "$lease" -- ./step1
              dlock release --if-held "$lease"

            Prints a lease for each lock or resource, one per line. With it any machine can run steps under the lock, and renew, check and release \
            it. The lock expires --ttl after its last renewal: choose a TTL longer than any pause between steps, at most 30d.

            Works with Redis, Valkey, PostgreSQL and Kubernetes. With the other stores a lock ends with its process.
            """
    )

    @OptionGroup var store: StoreOptions
    @Option(
        help: ArgumentHelp("The lock expires after this long, unless it is renewed.", valueName: "duration"),
        transform: DurationArgument.read
    )
    var ttl: Duration
    @Option(.also) var also: [String] = []
    @Option(
        help: ArgumentHelp(
            "Reserve one resource of this pool. 'dlock run --lease' sets DLOCK_RESOURCE.",
            valueName: "a,b,..."
        ),
        transform: PoolArguments.readList
    )
    var oneOf: [[String]] = []
    @Option(help: ArgumentHelp(RunOption.count.help, valueName: "number"))
    var count: Int?
    @Option(help: ArgumentHelp(RunOption.pick.help, valueName: "rule"), transform: PoolArguments.readPick)
    var pick: ResourcePick?
    @OptionGroup var waiting: WaitOptions
    @Flag(help: "Share the lock with other commands that use --shared.")
    var shared = false
    @Option(help: ArgumentHelp("Use a semaphore: allow at most this many holders.", valueName: "number"))
    var permits: Int?
    @Option(help: ArgumentHelp(RunOption.sequence.help, valueName: "number"), transform: SequenceArguments.readNumber)
    var sequence: UInt64?
    @Flag(.newestOnly) var newestOnly = false
    @Option(
        help: ArgumentHelp(
            "Exit with this code if a higher number supersedes this one. (default: 75)",
            valueName: "code"
        )
    )
    var supersededExitCode: Int32?
    @Flag(.resetSequence) var resetSequence = false
    @Flag(help: "With --sequence: acquire even if a higher number has started.")
    var rerun = false
    @Option(help: ArgumentHelp("The holder label that other users see.", valueName: "text"))
    var label: String?
    @Flag(help: "Print JSON, a document for each lock.")
    var json = false
    @OptionGroup var lock: NameArgument

    private var pool: PoolArguments { PoolArguments(resources: oneOf.flatMap(\.self), count: count, pick: pick) }
    private var order: SequenceArguments {
        SequenceArguments(number: sequence, newestOnly: newestOnly, reset: resetSequence, exitCode: supersededExitCode)
    }

    func validate() throws {
        guard !(shared && permits != nil) else { throw ValidationError("--shared and --permits contradict each other") }
        try NameArgument.check([lock.name] + also)
        guard oneOf.isEmpty || also.isEmpty && !shared && permits == nil else {
            throw ValidationError("--one-of cannot be combined with --also, --shared or --permits")
        }
        try pool.check(lock.lockName)
        try order.check(isPlain: !shared && permits == nil && oneOf.isEmpty, rerun: rerun)
        guard !rerun || sequence != nil else { throw ValidationError("--rerun needs --sequence") }
    }

    func run() async throws {
        let signals = try SignalSource.started()
        if !waiting.quiet { NameArgument.warn(of: [lock.name] + also) }
        let service = try store.openService(quiet: waiting.quiet) { configuration in
            // This process ends at once, and others would look for it in vain.
            configuration.holder.processID = nil
            configuration.holder.label = label
        }
        try service.checkDetaching()
        let (leases, signal) = await signals.interrupting { try await acquire(service) }
        if let signal {
            // The locks may have been granted in the meantime.
            if let leases = try? leases.get() { await giveBack(leases, service) }
            await service.close()
            ChildExit.signalled(signal).endThisProcess()
        }
        do {
            try await hand(out: leases.get(), service)
        } catch let error as LockError where error.isConflict {
            waiting.giveUp(error)
        } catch let error as SupersededError {
            if !waiting.quiet { Console.error(error.description) }
            await service.close()
            throw ExitCode(supersededExitCode ?? DLockExit.conflict)
        }
        await service.close()
    }

    /// The leases, in the order of the command line.
    private func acquire(_ service: LockService) async throws -> [DetachedLease] {
        let names = try ([lock.name] + also).map(NameArgument.lockName)
        try service.check(ttl: ttl)
        // If this process dies before it prints the leases, its locks must not last for all of `--ttl`.
        let options = LockOptions(ttl: min(ttl, LockConfiguration().ttl))
        if !waiting.quiet { pool.warn(names: names) }
        let heir = LockHeir()
        defer { heir.dismiss() }
        if pool.isGiven { return try await reserve(names[0], options, service, heir).detach(ttl: ttl) }
        let group = try service.group(names, permits: permits, isShared: shared, options: options)
        let held = try await wait(for: group, service, heir)
        let leases = try await held.detach(ttl: ttl)
        return LeaseArgument.unique(names.compactMap { name in leases.first { $0.name == name } })
    }

    private func appointing(_ heir: LockHeir) -> @Sendable (LeaseGroup) async -> Void {
        { [store, ttl] held in
            if let lockReturn = LockReturn(held, store: store.writtenStore, retryingFor: ttl) {
                heir.appoint(lockReturn)
            }
        }
    }

    private func reserve(_ name: LockName, _ options: LockOptions, _ service: LockService, _ heir: LockHeir)
        async throws -> LeaseGroup
    {
        let (locks, line) = (try pool.locks(name, service, options: options), WaitingLine(isEnabled: !waiting.quiet))
        return try await line.whileWaiting(status: StatusCache(service).status) { onQueued in
            let limit = service.waitLimit(timeout: waiting.timeout)
            return try await locks.acquire(
                count: count ?? 1,
                limit,
                onQueued: { onQueued(name, $0) },
                beforeWaiting: appointing(heir)
            )
        }
    }

    /// Queues again if an outage outlasts the ordinary lease of one lock while another is awaited.
    private func wait(for group: LockGroup, _ service: LockService, _ heir: LockHeir) async throws -> LeaseGroup {
        let start = service.clock.now
        let (sequenced, appoint) = (try order.request(group, lock.lockName, rerun: rerun), appointing(heir))
        var timeout = waiting.timeout
        while true {
            do {
                let line = WaitingLine(isEnabled: !waiting.quiet)
                return try await line.whileWaiting(status: StatusCache(service).status) { [timeout] onQueued in
                    if let sequenced {
                        try await sequenced.acquireForLater(
                            timeout: timeout,
                            onQueued: onQueued,
                            beforeWaiting: appoint
                        )
                    } else {
                        try await group.acquireForLater(timeout: timeout, onQueued: onQueued, beforeWaiting: appoint)
                    }
                }
            } catch LockError.timedOut(let name, _, let contention) {
                throw LockError.timedOut(name, after: start.duration(to: service.clock.now), contention)
            } catch LockError.lost(let name, let reason) {
                timeout = waiting.timeout.map { $0 - start.duration(to: service.clock.now) }
                guard reason.isExpiry, timeout.map({ $0 > .zero }) ?? true else { throw LockError.lost(name, reason) }
            }
        }
    }

    /// Prints the leases. If that fails, releases the locks, since no user knows their leases.
    private func hand(out leases: [DetachedLease], _ service: LockService) async throws {
        let shown = ShownLease.all(of: leases)
        let lines = shown.map { (json ? JSONValue($0, remaining: ttl).document : $0.text) + "\n" }
        if pool.isGiven, !waiting.quiet, !json {
            Console.error("reserved \(printable(shown.compactMap(\.resource).joined(separator: ",")))")
        }
        let error = Console.write(lines.joined(), to: 1)
        guard error != 0 else { return }
        await giveBack(leases, service)
        Console.endWithoutOutput(error)
    }

    private func giveBack(_ leases: [DetachedLease], _ service: LockService) async {
        for (name, error) in await Batch.ask(store, about: leases, { try await service.releaseIfHeld($0) }) {
            Console.error("\"\(name)\" may stay locked for \(ttl.shortText); the release has failed: \(error)")
        }
    }
}
