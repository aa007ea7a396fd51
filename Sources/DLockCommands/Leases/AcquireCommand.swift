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
    @OptionGroup(title: HelpSection.kinds) var kind: KindOptions
    @OptionGroup(title: HelpSection.pools) var poolOptions: Pool
    @OptionGroup(title: HelpSection.sequences) var sequenceOptions: Sequences
    @OptionGroup(title: HelpSection.reporting) var reporting: Reporting
    @OptionGroup var lock: NameArgument

    private var ttl: Duration { term.ttl }

    func validate() throws {
        try NameArgument.check(kind.also)
        let request = try request
        try request.names.forEach(NameArgument.checkEnds)
        try request.validate()
        if request.rerun, request.sequence.number == nil { throw ValidationError("--rerun needs --sequence") }
    }

    func run() async throws {
        let signals = try SignalSource.started()
        let request = try request
        // This process ends at once, and others would look for it in vain.
        let requester = try CommandRequester(request, detaches: true) { $0.processID = nil }
        request.warn()
        let service = requester.service
        let (leases, signal) = await signals.interrupting { try await acquire(requester) }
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
            throw ExitCode(request.sequence.exitCode ?? DLockExit.conflict)
        }
        await service.close()
    }

    /// The leases, in the order of the command line.
    ///
    /// `--ttl` starts only when all locks are held. Until then they have ordinary leases, so a `dlock acquire` that
    /// dies blocks others for at most 30 s.
    private func acquire(_ requester: CommandRequester) async throws -> [DetachedLease] {
        defer { requester.heir.dismiss() }
        let leases = try await wait(requester).detach(ttl: ttl)
        if requester.request.pool.isGiven { return leases }
        return LeaseArgument.unique(requester.request.names.compactMap { name in leases.first { $0.name == name } })
    }

    /// Queues again if an outage outlasts the ordinary lease of one lock while another is awaited.
    private func wait(_ requester: CommandRequester) async throws -> LeaseGroup {
        if requester.request.pool.isGiven { return try await requester.acquire() }
        let start = requester.clock.now
        var waited = Duration.zero
        while true {
            do {
                return try await requester.acquire(after: waited)
            } catch LockError.timedOut(let name, _, let contention) {
                throw LockError.timedOut(name, after: start.duration(to: requester.clock.now), contention)
            } catch LockError.lost(let name, let reason) where reason.isExpiry {
                waited = start.duration(to: requester.clock.now)
                if let timeout = waiting.timeout, waited >= timeout { throw LockError.lost(name, reason) }
            }
        }
    }

    /// Prints the leases. If that fails, releases the locks, since no user knows their leases.
    private func hand(out leases: [DetachedLease], _ service: LockService) async throws {
        let shown = ShownLease.all(of: leases)
        let lines = shown.map { (reporting.json ? JSONValue($0, remaining: ttl).document : $0.text) + "\n" }
        if poolOptions.arguments.isGiven, !waiting.quiet, !reporting.json {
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
