import ArgumentParser
import DistributedLocks

/// A command line of `dlock run` or `dlock lead`, as ``OptionReader`` reads it. Each ``RunOption`` sets a property.
struct Invocation: StoreNaming, Sendable {
    var store: String?
    var name: LockName
    /// The names of `--also`.
    var also: [LockName] = []
    var pool = PoolArguments()
    /// The leases of `--lease`. The first one gives the name.
    var leases: [DetachedLease] = []
    var wait: Duration?
    var noWait = false
    var goesNext = false
    var shared = false
    var exclusive = false
    var permits: Int?
    var holdAtLeast: Duration?
    var holdAtMost: Duration?
    var yieldSignal: SignalArgument?
    var isReplaceable = false
    var conflictExitCode = DLockExit.conflict
    var alertAfter: Duration?
    var oncePer: Duration?
    var onceEach: CalendarPeriod?
    var zone: String?
    var slot: String?
    var atLeastOnce = false
    var alreadyDoneExitCode: Int32 = 0
    var waitForEnd = false
    var sequence = SequenceArguments()
    var rerun = false
    var record = false
    var ttl: Duration?
    /// `nil` for never.
    var killAfter: Duration? = .seconds(10)
    var isKillAfterGiven = false
    var label: String?
    var quiet = false
    /// A line for the shell instead of words, as ``ForeignText``.
    var shellLine: String?
    /// Only of `dlock lead`.
    var restart = RestartPolicy.onLoss
    /// The words after the name.
    var words: [ByteString]
    var verb = OptionReader.Verb.run
    /// Whether `--` came before the name.
    var nameFollowsDashes = false
    /// An option that has taken the next option as its value, as in `--label $EMPTY --shared`.
    var swallowed: (option: String, by: String)?

    /// Refuses options that contradict each other, and a missing command.
    ///
    /// - Throws: `ValidationError`.
    func validate() throws {
        try checkCommand()
        guard !(exclusive && (shared || permits != nil)) else {
            throw ValidationError("--exclusive contradicts --shared and --permits")
        }
        guard !(noWait && wait != nil) else { throw ValidationError("--wait and --no-wait contradict each other") }
        guard !(shared && permits != nil) else { throw ValidationError("--shared and --permits contradict each other") }
        guard permits.map({ $0 >= 1 }) ?? true else { throw ValidationError("--permits must be at least 1") }
        guard ttl.map({ $0 > .zero }) ?? true, holdAtMost.map({ $0 > .zero }) ?? true else {
            throw ValidationError("--ttl and --hold-at-most must be longer than 0")
        }
        if let holdAtLeast, let holdAtMost, holdAtLeast > holdAtMost {
            throw ValidationError("--hold-at-least is longer than --hold-at-most")
        }
        guard (0...255).contains(conflictExitCode), (0...255).contains(alreadyDoneExitCode) else {
            throw ValidationError("--conflict-exit-code and --already-done-exit-code must be between 0 and 255")
        }
        try sequence.check(
            isPlain: !shared && permits == nil && !pool.isGiven && !runsOnce,
            rerun: rerun,
            goesNext: goesNext
        )
        try checkAlert()
        try checkReplaceable()
        try checkOnce()
        try checkPool()
        guard label.map({ $0.utf8.count <= Holder.maximumLabelLength }) ?? true else {
            throw ValidationError("--label has at most \(Holder.maximumLabelLength) bytes")
        }
    }

    /// Warns of likely mistakes in the command line.
    func warn() throws {
        // Also with --quiet: each later run is skipped with exit code 0, and nothing else would show that.
        if let slot, Placeholder.occurs(in: slot) {
            Console.error(
                """
                warning: the slot \(slot.debugDescription) has a placeholder that no shell has expanded, so it never \
                changes and the command runs only once; use sh -c 'exec dlock …', or --once-each
                """
            )
        }
        warnOfMissingWord()
        guard !quiet else { return }
        warnOfShortCleanup()
        if verb == .lead { try? warnOfDefaultStore() }
        for name in [name] + also { NameArgument.warn(ofDecoded: name.text) }
        if isNameMeantAsLockFile {
            Console.error(
                """
                warning: "\(name)" is only a name: dlock does not lock that file, and does not exclude flock(1). To hold \
                both, write dlock \(verb.rawValue) NAME -- flock FILE COMMAND
                """
            )
        }
        if let slot { NameArgument.warn(of: [slot]) }
        if runsOnce || sequence.number != nil {
            try warnOfDefaultStore()
            try warnOfVolatileFolder()
        }
        ShownLease.warnOfHalves(in: leases)
        if leases.isEmpty { pool.warn(names: [name] + also) }
        if pool.isGiven, try choice.isDefault {
            Console.error(
                "no store is named, so this pool is per user; to share it, name a server or a folder with ?group= (see 'dlock stores')"
            )
        }
    }

    /// The time of `--kill-after`, if the command line has one.
    var explicitKillAfter: Duration? { isKillAfterGiven ? killAfter : nil }

    private func warnOfShortCleanup() {
        guard let holdAtMost, isKillAfterGiven else { return }
        let time = LossPlan.cleanupTime(holdAtMost: holdAtMost, killAfter: killAfter)
        if let killAfter, killAfter <= time { return }
        Console.error(
            """
            warning: --kill-after does not fit into half of --hold-at-most; at that limit, KILL follows TERM after \
            \(time.shortText)
            """
        )
    }

    private func warnOfVolatileFolder() throws {
        guard try choice.isDefault else { return }
        let folder = FileStore.defaultDirectory()
        guard folder.hasPrefix("/run/") || folder.hasPrefix("/tmp/") else { return }
        Console.error("a reboot can empty \(folder), and dlock then forgets what has run; name a permanent store")
    }

    /// Warns of the traces of an empty variable without quotes. The clear ones also count with `--quiet`: the command
    /// would run under the wrong lock, and nothing else would show that.
    private func warnOfMissingWord() {
        if isNameMeantAsShell || (!quiet && isNameMeantAsCommand) {
            Console.error(
                """
                warning: "\(name)" is taken as the name of the lock; is a variable before it empty? If the name is \
                right, write dlock \(verb.rawValue) NAME -- COMMAND
                """
            )
        }
        if let swallowed {
            Console.error(
                """
                warning: \(swallowed.option) is taken as the value of --\(swallowed.by); is a variable between them \
                empty? If the value is right, write --\(swallowed.by)=VALUE
                """
            )
        }
    }

    /// The slots in which the command runs once; `nil` if it runs each time.
    var onceSchedule: OnceSchedule? {
        get throws(LockError) {
            if let slot { return try OnceSchedule(named: slot) }
            if let onceEach { return try OnceSchedule(each: onceEach, zone: zone ?? "UTC") }
            return if let oncePer { try OnceSchedule(every: oncePer) } else { nil }
        }
    }

    /// The options that were given of those that make the command run once.
    private var onceOptions: [String] {
        [oncePer.map { _ in "--once-per" }, onceEach.map { _ in "--once-each" }, slot.map { _ in "--slot" }]
            .compactMap(\.self)
    }

    private var runsOnce: Bool { oncePer != nil || onceEach != nil || slot != nil }

    private func checkAlert() throws {
        guard alertAfter != nil, !noWait, wait == nil else { return }
        throw ValidationError("--alert-after needs --no-wait or --wait: only a run that gives up reports the holder")
    }

    private func checkReplaceable() throws {
        guard isReplaceable else { return }
        if yieldSignal != nil { throw ValidationError("--replaceable and --yield-signal contradict each other") }
        if holdAtLeast != nil { throw ValidationError("--replaceable and --hold-at-least contradict each other") }
        if permits != nil {
            throw ValidationError(
                "--replaceable cannot be combined with --permits: one waiter would end all holders; use --one-of"
            )
        }
        if let option = sequence.number == nil ? onceOptions.first : "--sequence" {
            throw ValidationError(
                "--replaceable cannot be combined with \(option): a waiter could end the command, and then be skipped"
            )
        }
    }

    private func checkPool() throws {
        guard !pool.isGiven || also.isEmpty && !shared && permits == nil && !runsOnce else {
            throw ValidationError(
                "--one-of cannot be combined with --also, --shared, --permits or running once; use a second dlock run for those"
            )
        }
        try pool.check(name)
    }

    private func checkOnce() throws {
        guard onceOptions.count <= 1 else {
            throw ValidationError("\(onceOptions.prefix(2).joined(separator: " and ")) contradict each other")
        }
        guard zone == nil || onceEach != nil else { throw ValidationError("--zone needs --once-each") }
        do {
            if try onceSchedule == nil {
                let flags = [(atLeastOnce, RunOption.atLeastOnce), (waitForEnd, .waitForEnd)]
                for (isGiven, flag) in flags where isGiven {
                    throw ValidationError("--\(flag.name) needs --once-each, --once-per or --slot")
                }
                guard !rerun || sequence.number != nil else {
                    throw ValidationError("--rerun needs --once-each, --once-per or --slot, or else --sequence")
                }
            }
        } catch let error as LockError {
            throw ValidationError(error.description)
        }
        guard !(waitForEnd && noWait) else {
            throw ValidationError("--wait-for-end and --no-wait contradict each other")
        }
        guard !(waitForEnd && rerun) else {
            throw ValidationError("--wait-for-end and --rerun contradict each other")
        }
        if let option = onceOptions.first, shared || permits != nil {
            throw ValidationError("\(option) needs an exclusive lock: remove --shared or --permits")
        }
    }
}
