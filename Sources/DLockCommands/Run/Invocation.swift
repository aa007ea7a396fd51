import ArgumentParser
import DistributedLocks

/// A command line of `dlock run` or `dlock lead`, as ``OptionReader`` reads it. Each ``RunOption`` sets a property.
struct Invocation: Sendable {
    var request: Request
    var limits = HoldLimits()
    /// The leases of `--lease`. The first one gives the name.
    var leases: [DetachedLease] = []
    var yieldSignal: SignalArgument?
    var isReplaceable = false
    var job = JobArguments()
    var record = false
    /// A line for the shell instead of words, as ``ForeignText``.
    var shellLine: String?
    /// Only of `dlock lead`.
    var restart = RestartPolicy.onLoss
    /// The words after the name.
    var words: [ByteString]
    var verb = Verb.run
    /// Whether `--` came before the name.
    var nameFollowsDashes = false
    var swallowed: SwallowedOption?

    var name: LockName { request.name }

    /// Refuses options that contradict each other, and a missing command.
    ///
    /// - Throws: `ValidationError`.
    func validate() throws {
        try checkCommand()
        try request.validate()
        try limits.validate()
        if let least = request.holdAtLeast, let most = limits.holdAtMost, least > most {
            throw ValidationError("--hold-at-least is longer than --hold-at-most")
        }
        try checkReplaceable()
        try job.check(request)
    }

    /// Warns of likely mistakes in the command line.
    func warn() throws {
        // Also with --quiet: each later run is skipped with exit code 0, and nothing else would show that.
        if let slot = job.slot, Placeholder.occurs(in: slot) {
            Console.error(
                """
                warning: the slot \(slot.debugDescription) has a placeholder that no shell has expanded, so it never \
                changes and the command runs only once; use sh -c 'exec dlock …', or --once-each
                """
            )
        }
        // Also with --quiet: the line end of a file would make another slot, and repeat its run.
        if let slot = job.slot { NameArgument.warn(of: [slot]) }
        warnOfMissingWord()
        guard !request.quiet else { return }
        limits.warn()
        if verb == .lead { try? request.warnOfDefaultStore() }
        if isNameMeantAsLockFile, !isNameMeantAsShell {
            request.warnOfLockFile(advice: "dlock \(verb.rawValue) NAME -- flock FILE COMMAND")
        }
        if job.alreadyDoneExitCode != nil, !job.isGiven {
            Console.error("warning: --already-done-exit-code has no effect without --once-each, --once-per or --slot")
        }
        if job.isGiven || request.sequence.number != nil {
            try request.warnOfDefaultStore()
        }
        ShownLease.warnOfHalves(in: leases)
        if leases.isEmpty { try request.warn() }
    }

    /// Warns of the traces of an empty variable without quotes. The clear ones also count with `--quiet`: the command
    /// would run under the wrong lock, and nothing else would show that.
    ///
    /// The clear traces are an option that has taken another option as its value, and a shell as the lock's name
    /// (`dlock run -- sh job.sh`). Another program as the name (`dlock run -- ls /tmp`) may be meant.
    private func warnOfMissingWord() {
        if isNameMeantAsShell || (!request.quiet && isNameMeantAsCommand) {
            Console.error(
                """
                warning: "\(name)" is taken as the name of the lock; is a variable before it empty? If the name is \
                right, write dlock \(verb.rawValue) NAME -- COMMAND
                """
            )
        }
        swallowed?.warn()
    }

    private func checkReplaceable() throws {
        guard isReplaceable else { return }
        if yieldSignal != nil { throw ValidationError("--replaceable and --yield-signal contradict each other") }
        if request.holdAtLeast != nil {
            throw ValidationError("--replaceable and --hold-at-least contradict each other")
        }
        if request.permits != nil {
            throw ValidationError(
                "--replaceable cannot be combined with --permits: one waiter would end all holders; use --one-of"
            )
        }
        if let option = job.scheduleOptions.first {
            throw ValidationError(
                "--replaceable cannot be combined with \(option): a waiter could end the command, and then be skipped"
            )
        }
    }
}
