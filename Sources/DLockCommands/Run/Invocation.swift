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

    /// Refuses work that one machine does for all, if no store is named: each machine would do it.
    func checkStore() throws {
        if verb == .lead { try request.choice.checkIsNamed(for: "a leader") }
        if job.isGiven { try request.choice.checkIsNamed(for: "a job") }
        try request.checkStore()
    }

    /// Warns of what may be a mistake, but may also be meant.
    func warn() {
        warnOfSlot()
        guard !request.quiet else { return }
        if isNameMeantAsCommand { Console.error("warning: \(nameMistake)") }
        limits.warn()
        if isNameMeantAsLockFile {
            request.warnOfLockFile(advice: "dlock \(verb.rawValue) NAME -- flock FILE COMMAND")
        }
        if job.alreadyDoneExitCode != nil, !job.isGiven {
            Console.error("warning: --already-done-exit-code has no effect without --once-each, --once-per or --slot")
        }
        ShownLease.warnOfHalves(in: leases)
        if leases.isEmpty { request.warn() }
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
