import ArgumentParser
import DistributedLocks

/// The options of commands that wait for a lock, unless ``OptionReader`` reads their command line.
struct WaitOptions: ParsableArguments {
    static let waitHelp =
        "Wait at most this long, such as 500ms, 30s, 5m, 2h or 1d; a bare number is seconds (default: no timeout)."
    static let noWaitHelp = "Do not wait: exit with 75 if the lock is held."
    static let conflictHelp = "Exit with this code if the lock is still held."
    static let quietHelp = "Print only errors."

    @Option(
        name: [.customShort("w"), .long],
        help: ArgumentHelp(waitHelp, valueName: "duration"),
        transform: DurationArgument.read
    )
    var wait: Duration?
    @Flag(name: [.customShort("n"), .long], help: ArgumentHelp(noWaitHelp))
    var noWait = false
    @Option(name: [.customShort("E"), .long], help: ArgumentHelp(conflictHelp, valueName: "code"))
    var conflictExitCode: Int32 = DLockExit.conflict
    @Flag(name: .shortAndLong, help: ArgumentHelp(quietHelp))
    var quiet = false

    /// How long to wait; `nil` for ever.
    var timeout: Duration? { noWait ? .zero : wait }

    /// Ends the command because the lock is still held.
    func giveUp(_ conflict: LockError) -> Never {
        if !quiet || conflict.restartGrace != nil { Console.error(conflict.description) }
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
