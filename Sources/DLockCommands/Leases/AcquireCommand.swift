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

    @OptionGroup(title: HelpSection.common) var term: Term
    @OptionGroup(title: HelpSection.common) var store: StoreOptions
    @OptionGroup(title: HelpSection.common) var waiting: WaitOptions
    @OptionGroup(title: HelpSection.kinds) var kind: Kind
    @OptionGroup(title: HelpSection.pools) var poolOptions: Pool
    @OptionGroup(title: HelpSection.sequences) var sequenceOptions: Sequences
    @OptionGroup(title: HelpSection.reporting) var reporting: Reporting
    @OptionGroup var lock: NameArgument

    private var ttl: Duration { term.ttl }
    private var pool: PoolArguments { poolOptions.arguments }
    private var order: SequenceArguments { sequenceOptions.arguments }

    func validate() throws {
        guard !(kind.shared && kind.permits != nil) else {
            throw ValidationError("--shared and --permits contradict each other")
        }
        try NameArgument.check([lock.name] + kind.also)
        guard !pool.isGiven || kind.also.isEmpty && kind.isExclusive else {
            throw ValidationError("--one-of cannot be combined with --also, --shared or --permits")
        }
        try pool.check(lock.lockName)
        try order.check(isPlain: kind.isExclusive && !pool.isGiven, rerun: sequenceOptions.rerun, goesNext: kind.next)
        guard !sequenceOptions.rerun || order.number != nil else { throw ValidationError("--rerun needs --sequence") }
    }

    func run() async throws {
        let signals = try SignalSource.started()
        if !waiting.quiet { NameArgument.warn(of: [lock.name] + kind.also) }
        let choice = try store.choice
        let outerHolds = SurroundingHolds(.inherited).locks(in: choice.store.url)
        let nesting = NestingWarnings(outerHolds: outerHolds, isForPool: pool.isGiven, quiet: waiting.quiet)
        let opened = try store.openStore(choice, quiet: waiting.quiet) { configuration in
            nesting.configure(&configuration)
            // This process ends at once, and others would look for it in vain.
            configuration.holder.processID = nil
            configuration.holder.label = reporting.label
        }
        let service = opened.service
        try service.checkDetaching()
        let (leases, signal) = await signals.interrupting { try await acquire(in: opened, nesting) }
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
            if !waiting.quiet { error.report() }
            await service.close()
            throw ExitCode(order.exitCode ?? DLockExit.conflict)
        }
        await service.close()
    }

    /// The leases, in the order of the command line.
    private func acquire(in opened: OpenedStore, _ nesting: NestingWarnings) async throws -> [DetachedLease] {
        let service = opened.service
        let names = try ([lock.name] + kind.also).map(NameArgument.lockName)
        try service.check(ttl: ttl)
        // If this process dies before it prints the leases, its locks must not last for all of `--ttl`.
        let options = LockOptions(ttl: min(ttl, LockConfiguration().ttl), goesNext: kind.next)
        if !waiting.quiet { pool.warn(names: names) }
        if kind.isExclusive, !waiting.noWait { await nesting.warn(ofWaitingFor: names, in: service) }
        let heir = LockHeir()
        defer { heir.dismiss() }
        let appoint = appointing(heir, store: opened.storeForRelease)
        if pool.isGiven { return try await reserve(names[0], options, service, appoint).detach(ttl: ttl) }
        let group = try service.group(names, permits: kind.permits, isShared: kind.shared, options: options)
        let held = try await wait(for: group, service, appoint)
        let leases = try await held.detach(ttl: ttl)
        return LeaseArgument.unique(names.compactMap { name in leases.first { $0.name == name } })
    }

    private typealias Appoint = @Sendable (LeaseGroup) async -> Void

    private func appointing(_ heir: LockHeir, store: ByteString?) -> Appoint {
        { [ttl] held in
            if let lockReturn = LockReturn(held, store: store, retryingFor: ttl) {
                heir.appoint(lockReturn)
            }
        }
    }

    private func reserve(_ name: LockName, _ options: LockOptions, _ service: LockService, _ appoint: @escaping Appoint)
        async throws -> LeaseGroup
    {
        let (locks, line) = (try pool.locks(name, service, options: options), WaitingLine(isEnabled: !waiting.quiet))
        return try await line.whileWaiting(status: WaitingLine.statuses(from: service)) { onQueued in
            let limit = service.waitLimit(timeout: waiting.timeout)
            return try await pool.acquire(
                locks,
                limit,
                quiet: waiting.quiet,
                onQueued: { onQueued(name, $0) },
                beforeWaiting: appoint
            )
        }
    }

    /// Queues again if an outage outlasts the ordinary lease of one lock while another is awaited.
    private func wait(for group: LockGroup, _ service: LockService, _ appoint: @escaping Appoint) async throws
        -> LeaseGroup
    {
        let start = service.clock.now
        let sequenced = try order.request(group, lock.lockName, rerun: sequenceOptions.rerun)
        var timeout = waiting.timeout
        while true {
            do {
                let line = WaitingLine(isEnabled: !waiting.quiet)
                return try await line.whileWaiting(status: WaitingLine.statuses(from: service)) { [timeout] onQueued in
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
        let lines = shown.map { (reporting.json ? JSONValue($0, remaining: ttl).document : $0.text) + "\n" }
        if pool.isGiven, !waiting.quiet, !reporting.json {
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
