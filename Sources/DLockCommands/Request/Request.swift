import ArgumentParser
import DistributedLocks

/// What a command locks, and how it waits. Each ``RequestOption`` sets a property.
struct Request: StoreNaming, Sendable {
    var store: String?
    var name: LockName
    /// The names of `--also`.
    var also: [LockName] = []
    var pool = PoolArguments()
    var sequence = SequenceArguments()
    var rerun = false
    var shared = false
    /// Whether `--exclusive` is given; see ``isExclusive``.
    var exclusive = false
    var permits: Int?
    var goesNext = false
    var wait: Duration?
    var noWait = false
    var conflictExitCode = DLockExit.conflict
    var alertAfter: Duration?
    var ttl: Duration?
    var holdAtLeast: Duration?
    var label: String?
    var quiet = false

    /// In the order of the command line.
    var names: [LockName] { [name] + also }
    var isForOneLock: Bool { also.isEmpty && !pool.isGiven }
    var isExclusive: Bool { !shared && permits == nil }
    var lockMode: LockMode {
        if let permits { return .permit(of: permits) }
        return shared ? .shared : .exclusive
    }
    /// How long to wait; `nil` for ever.
    var timeout: Duration? { noWait ? .zero : wait }

    /// Refuses bad values, and options that contradict each other, with `ValidationError`.
    func validate() throws {
        try checkKind()
        try WaitOptions.check(wait: wait, noWait: noWait, conflictExitCode: conflictExitCode)
        if alertAfter != nil, timeout == nil {
            throw ValidationError(
                "--alert-after needs --no-wait or --wait: only a run that gives up reports the holder"
            )
        }
        if let ttl, ttl <= .zero { throw ValidationError("--ttl must be longer than 0") }
        if let label, label.utf8.count > Holder.maximumLabelLength {
            throw ValidationError("--label has at most \(Holder.maximumLabelLength) bytes")
        }
    }

    private func checkKind() throws {
        if exclusive, !isExclusive { throw ValidationError("--exclusive contradicts --shared and --permits") }
        if shared, permits != nil { throw ValidationError("--shared and --permits contradict each other") }
        if let permits, permits < 1 { throw ValidationError("--permits must be at least 1") }
        try sequence.check(isPlain: isExclusive && !pool.isGiven, rerun: rerun, goesNext: goesNext)
        if pool.isGiven, !also.isEmpty || !isExclusive {
            throw ValidationError(
                "--one-of cannot be combined with --also, --shared or --permits; use a second dlock for those"
            )
        }
        try pool.check(name)
    }

    /// Refuses a sequence or a pool in a store that nobody has named.
    func checkStore() throws {
        if sequence.number != nil { try choice.checkIsNamed(for: "a sequence") }
        if pool.isGiven { try choice.checkIsNamed(for: "a pool") }
    }

    /// Warns of likely mistakes, unless `--quiet` is given.
    func warn() {
        if quiet { return }
        for name in names { NameArgument.warn(of: name.text) }
        pool.warn(names: names)
    }
}
