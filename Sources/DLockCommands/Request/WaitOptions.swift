import ArgumentParser
import DistributedLocks

/// The options of commands that wait for a lock, unless ``OptionReader`` reads their command line.
struct WaitOptions: ParsableArguments {
    @Option(.wait, transform: DurationArgument.read) var wait: Duration?
    @Flag(.noWait) var noWait = false
    @Option(.conflictExitCode, help: RequestOption.conflictHelp) var conflictExitCode: Int32 = DLockExit.conflict
    // `@Flag(.quiet)` would list the two names in the other order in the completion scripts.
    @Flag(name: .shortAndLong, help: ArgumentHelp(RequestOption.quiet.help)) var quiet = false

    /// How long to wait; `nil` for ever.
    var timeout: Duration? { noWait ? .zero : wait }

    /// Ends the command because the lock is still held.
    func giveUp(_ conflict: LockError) -> Never {
        if !quiet { Console.error(conflict.description) }
        Console.exit(conflictExitCode)
    }

    func validate() throws {
        try Self.check(wait: wait, noWait: noWait, conflictExitCode: conflictExitCode)
    }

    static func check(wait: Duration?, noWait: Bool, conflictExitCode: Int32) throws {
        guard !(noWait && wait != nil) else { throw ValidationError("--wait and --no-wait contradict each other") }
        guard (0...255).contains(conflictExitCode) else {
            throw ValidationError("--conflict-exit-code must be between 0 and 255")
        }
    }
}
