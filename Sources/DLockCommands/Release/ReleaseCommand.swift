import ArgumentParser
import DistributedLocks

/// `dlock release`.
struct ReleaseCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "release",
        abstract: "Release a lease or a hold, or force a release.",
        usage: """
            dlock release [<options>] <lease> ...
            dlock release --fd <number>
            dlock release --force [<options>] <name> ...
            """,
        discussion: """
            Examples:
              dlock release "$lease"
              dlock release --if-held "$lease"
              dlock release --fd 9
              dlock release --force backup

            --force frees the lock before its holder knows, so the next holder can overlap with it. A command under 'dlock run' \
            is terminated afterwards; other programs may continue without the lock. To avoid the overlap, stop the holder instead.

            --force also ends the processes of a 'dlock hold': its script, any daemon that has inherited its descriptor, and their \
            descendants. The script's pid may be gone meanwhile; 'dlock status' says how to find the others.

            In a pool --force can remove a paused waiter: the one that --owner names, or the first one if there is no holder.

            The exit code is 80 if a lease or a descriptor no longer held its lock. With --force it is 1 if the lock was not held, and 75 if its holder \
            is not the one that --token or --owner names.
            """
    )

    @OptionGroup var store: StoreOptions
    @Option(
        name: .customLong("fd"),
        help: ArgumentHelp(
            "Release what 'dlock hold' holds for this descriptor, and wait for that.",
            valueName: "number"
        )
    )
    var descriptor: Int32?
    @Flag(help: "Release the locks, whichever client holds them. The holder may still be running.")
    var force = false
    @Flag(help: "Exit with 0 even if a lease has ended or is empty: for cleanup steps.")
    var ifHeld = false
    @Option(help: ArgumentHelp("With --force: only if the holder has this fencing token.", valueName: "number"))
    var token: UInt64?
    @Option(
        help: ArgumentHelp(
            "With --force: only if the holder has this owner id from 'dlock status --json'. One for each name.",
            valueName: "id"
        ),
        transform: Self.owner
    )
    var owner: [OwnerID] = []
    @Flag(help: "With --force: print JSON, a document for each lock.")
    var json = false
    /// For the guard, which knows how long the locks would last.
    @Option(help: .private, transform: DurationArgument.read)
    var retryFor: Duration?
    /// The leases, or the names as ``ForeignText``.
    @Argument(help: ArgumentHelp("The leases, or with --force the names of the locks.", valueName: "lease"))
    var names: [String] = []

    func validate() throws {
        if descriptor != nil {
            guard names.isEmpty, !force, token == nil, owner.isEmpty, !json else {
                throw ValidationError("--fd takes no lease or name, and no --force, --token, --owner or --json")
            }
            return
        }
        guard !(force && ifHeld) else { throw ValidationError("--if-held is for leases: remove it, or --force") }
        guard !names.isEmpty || ifHeld else { throw ValidationError("missing expected argument '<lease> ...'") }
        guard force else {
            guard token == nil, owner.isEmpty, !json else {
                throw ValidationError("--token, --owner and --json need --force")
            }
            return
        }
        guard token == nil || owner.isEmpty else { throw ValidationError("give --token or --owner, not both") }
        guard token == nil || names.count == 1 else { throw ValidationError("--token is for one name") }
        guard owner.isEmpty || owner.count == names.count else {
            throw ValidationError("give one --owner for each name, or none")
        }
        try NameArgument.check(names)
    }

    func run() async throws {
        if let descriptor { return try Self.release(descriptor, ifHeld: ifHeld) }
        // Not in `validate`: the parser reports a misspelt option, which may look like a name, only after that.
        let leases = force ? [] : try readLeases()
        guard force || !leases.isEmpty else { return }
        ShownLease.warnOfHalves(in: leases)
        try SignalSource.obeyDefaults()
        let service = try force ? store.openForLooking() : store.openForLease()
        let limit = retryFor.map(service.outages.limit(after:)) ?? service.outages.requestLimit
        let failures = try await force ? releaseByForce(service, limit) : release(leases, service, limit)
        await service.close()
        try Batch.finish(failures)
    }

    /// The leases; none if `--if-held` has only empty ones.
    ///
    /// - Throws: ``UsageError``.
    private func readLeases() throws -> [DetachedLease] {
        let texts = names.filter { !ifHeld || !$0.withoutUnseenEnds.isEmpty }
        let advice = "; to end a 'dlock hold', use --fd NUMBER; to take a lock away from its holder, add --force"
        do {
            return LeaseArgument.unique(try texts.flatMap { try LeaseArgument.read($0, advice: advice) })
        } catch let error as ValidationError {
            throw UsageError(message: error.message, command: Self.self)
        }
    }

    /// Returns the failures; the last one decides the exit code.
    private func release(_ leases: [DetachedLease], _ service: LockService, _ limit: WaitLimit) async -> [any Error] {
        await Batch.ask(store, about: leases, { try await service.release($0, limit) })
            .filter { !ifHeld || !($0.error is UnknownLease) }
            .map { naming($0.name, $0.error, among: leases.count) }
    }

    /// Returns the failures; the last one decides the exit code.
    private func releaseByForce(_ service: LockService, _ limit: WaitLimit) async throws -> [any Error] {
        let targets = try names.enumerated().map { (name: try NameArgument.lockName($1), holder: condition($0)) }
        var (refusals, errors): ([any Error], [any Error]) = ([], [])
        await Batch.run(targets) { target in
            try await Self.take(target.name, from: target.holder, service, limit)
        } then: { target, result in
            switch result {
            case .success(let removal):
                report(target.name, removal)
                if removal.holders.isEmpty { refusals.append(Refusal.notHeld(target.name)) }
            case .failure(let refusal as Refusal): refusals.append(refusal)
            case .failure(let error): errors.append(naming(target.name, error, among: names.count))
            }
        }
        return refusals + errors
    }

    /// Only the release of a certain holder is retried: any other could hit the next holder.
    private static func take(
        _ name: LockName,
        from holder: HolderCondition,
        _ service: LockService,
        _ limit: WaitLimit
    ) async throws -> LockService.Removal {
        try await service.outages.retrying(name, holder == .any ? .none : limit) { mayBeReleased in
            do {
                let removed = try await service.remove(holder, from: name)
                if removed.holders.isEmpty, mayBeReleased { throw Refusal.goneMeanwhile(name) }
                return removed
            } catch LockError.busy(_, let contention) {
                throw mayBeReleased ? Refusal.goneMeanwhile(name) : .heldByAnother(name, contention.holders)
            }
        }
    }

    /// Adds the name to an error of the store, if there are several names.
    private func naming(_ name: LockName, _ error: any Error, among count: Int) -> any Error {
        guard count > 1, let error = error as? LockError else { return error }
        return Refusal.failed(name, error)
    }

    private func condition(_ index: Int) -> HolderCondition {
        if let token { return .token(FencingToken(rawValue: token)) }
        return owner.isEmpty ? .any : .owner(owner[index])
    }

    private func report(_ name: LockName, _ removal: LockService.Removal) {
        let now = WallClock.system.now
        if json { return Console.line(JSONValue(released: removal.holders, of: name, now: now).document) }
        for (holder, resource) in zip(removal.holders, removal.resources) {
            guard !removal.isWaiter else {
                return Console.line("removed \(holder) from the queue of \"\(printable(name.text))\"")
            }
            let age = holder.timeHeld(at: now).map { ", which had held it for \($0.ageText)" } ?? ""
            let work = holder.holdMark == nil ? "" : "; that ends the processes of its 'dlock hold'"
            let part = resource.map { "resource \(printable($0)) of " } ?? ""
            Console.line("took \(part)\"\(printable(name.text))\" from \(printable(holder.description))\(age)\(work)")
        }
    }

    private static func owner(_ text: String) throws -> OwnerID {
        guard let owner = OwnerID(text) else {
            throw ValidationError("an owner has 32 hexadecimal digits, as 'dlock status --json' shows them")
        }
        return owner
    }
}

extension ReleaseCommand {
    /// Why the lock was not released.
    enum Refusal: ExitingError {
        case notHeld(LockName)
        case heldByAnother(LockName, [Holder])
        /// The holder is gone, perhaps by an attempt whose answer was lost.
        case goneMeanwhile(LockName)
        case failed(LockName, LockError)

        var exitCode: Int32 {
            switch self {
            case .notHeld, .goneMeanwhile: DLockExit.notHeld
            case .failed(_, let error): error.exitCode
            case .heldByAnother: DLockExit.conflict
            }
        }

        var description: String {
            switch self {
            case .notHeld(let name): return "\"\(name)\" was not held; 'dlock list' shows the names that are"
            case .goneMeanwhile(let name):
                return "that holder does not hold \"\(name)\" now; an attempt without an answer may have released it"
            case .failed(let name, let error): return "\"\(name)\" may still be held: \(error)"
            case .heldByAnother(let name, let holders):
                let text = StatusText(style: Style(forTerminal: false), now: WallClock.system.now)
                let others = holders.map(text.holder).joined(separator: ", ")
                return "\"\(name)\" was left alone: it is held by \(others.isEmpty ? "another client" : others)"
                    + (holders.contains { $0.guardedBy != nil } ? "; end that process with pg_terminate_backend" : "")
            }
        }
    }
}
