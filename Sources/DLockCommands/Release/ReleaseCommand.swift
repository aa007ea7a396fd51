import ArgumentParser
import DistributedLocks

/// `dlock release`.
struct ReleaseCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "release",
        abstract: "Release a lease, or take a lock away from its holder.",
        usage: """
            dlock release [<options>] <lease> ...
            dlock release --force [<options>] <name> ...
            """,
        discussion: """
            Examples:
              dlock release "$lease"
              dlock release --force backup

            With --force a command under 'dlock run' is ended. Other programs may go on without the lock.

            The exit code is 80 if a lease no longer held its lock. With --force it is 1 if the lock was not held, and 75 if its holder \
            is not the one that --token or --owner names.
            """
    )

    @OptionGroup var store: StoreOptions
    @Flag(help: "Take the locks away from their holders.")
    var force = false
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
    /// The leases, or the names as ``ForeignText``.
    @Argument(help: ArgumentHelp("The leases, or with --force the names of the locks.", valueName: "lease"))
    var names: [String]

    func validate() throws {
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
        // Not in `validate`: the parser reports a misspelt option, which may look like a name, only after that.
        if !force { try checkLeases() }
        try SignalSource.obeyDefaults()
        let service = try force ? store.openForLooking() : store.openForLease()
        guard force else { return try await releaseLeases(service) }
        var refusals: [Refusal] = []
        for (index, text) in names.enumerated() {
            let name = try NameArgument.lockName(text)
            do {
                let holders = try await service.forceRelease(name, from: condition(index))
                report(name, holders)
                if holders.isEmpty { refusals.append(.notHeld(name)) }
            } catch LockError.busy(_, let contention) {
                refusals.append(.heldByAnother(name, contention.holders))
            }
        }
        await service.close()
        for refusal in refusals.dropLast() { Console.error(refusal.description) }
        if let last = refusals.last { throw last }
    }

    /// Refuses texts that are no leases.
    ///
    /// - Throws: ``UsageError``.
    private func checkLeases() throws {
        for name in names where DetachedLease(name) == nil {
            let refusal = LeaseArgument.refusal(of: name, advice: "; to take a lock away from its holder, add --force")
            throw UsageError(message: refusal.message, command: Self.self)
        }
    }

    /// Releases every lease, also after the release of another one has failed.
    private func releaseLeases(_ service: LockService) async throws {
        var failure: (any Error)?
        for lease in names.compactMap(DetachedLease.init) {
            do {
                try await store.asking { try await service.release(lease) }
            } catch {
                if let failure { Console.error("\(failure)") }
                failure = error
            }
        }
        await service.close()
        if let failure { throw failure }
    }

    private func condition(_ index: Int) -> HolderCondition {
        if let token { return .token(FencingToken(rawValue: token)) }
        return owner.isEmpty ? .any : .owner(owner[index])
    }

    private func report(_ name: LockName, _ holders: [Holder]) {
        let now = WallClock.system.now
        if json { return Console.line(JSONValue(released: holders, of: name, now: now).document) }
        for holder in holders {
            let age = holder.timeHeld(at: now).map { ", which had held it for \($0.ageText)" } ?? ""
            Console.line("took \"\(printable(name.text))\" from \(printable(holder.description))\(age)")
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

        var exitCode: Int32 {
            switch self {
            case .notHeld: DLockExit.notHeld
            case .heldByAnother: DLockExit.conflict
            }
        }

        var description: String {
            switch self {
            case .notHeld(let name): return "\"\(name)\" was not held; 'dlock list' shows the names that are"
            case .heldByAnother(let name, let holders):
                let text = StatusText(style: Style(forTerminal: false), now: WallClock.system.now)
                let others = holders.map(text.holder).joined(separator: ", ")
                return "\"\(name)\" was left alone: it is held by \(others.isEmpty ? "another client" : others)"
            }
        }
    }
}
