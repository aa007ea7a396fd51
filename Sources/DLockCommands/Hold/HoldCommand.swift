import ArgumentParser

/// Declares `dlock hold` to ArgumentParser, only for the help and the shell completions.
///
/// ``HoldArguments`` reads the real command line, so the values of these properties are never used. An argument such as
/// `.wait` names a shared ``CommandOption``, which supplies the option's names and help text.
struct HoldCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "hold",
        abstract: "Hold a lock for a part of a script.",
        usage: "dlock hold --fd <number> [<options>] <name>",
        discussion: """
            Examples:
              handle=$(mktemp) && exec 9>>"$handle" && rm "$handle" || exit
              dlock hold --fd 9 --wait 30s deploy || exit
              ./migrate && ./switch
              dlock release --fd 9

            dlock returns when the lock is held. A keeper process renews it until the last copy of the descriptor is closed, \
            or until 'dlock release --fd'. The file is only a handle: it is never written, and flock(1) is not excluded.

            A daemon that inherits the descriptor keeps the lock. End a subshell with 'exit': otherwise its last command \
            replaces the shell, and one that closes its descriptors, such as ssh, ends the hold.

            If the lock is lost, the processes that share the descriptor, and their descendants, get TERM and then KILL. A \
            shell that ignores TERM gets HUP instead. That ends an interactive shell too, so at a prompt open the descriptor \
            only for a subshell. This command needs Linux.
            """
    )

    @OptionGroup(title: HelpSection.common) var common: Common
    @OptionGroup(title: HelpSection.kinds) var kinds: KindOptions
    @OptionGroup(title: HelpSection.pools) var pools: PoolOptions
    @OptionGroup(title: HelpSection.holding) var holding: Holding
    @OptionGroup(title: HelpSection.reporting) var reporting: Reporting
    @OptionGroup var lock: NameArgument
}

extension HoldCommand {
    struct Common: ParsableArguments {
        @Option(.descriptor) var descriptor: String?
        @Option(.wait) var wait: String?
        @Flag(.noWait) var noWait = false
        @Option(.store) var store: String?
        @Flag(.printEnvironment) var printEnvironment = false
        @Flag(.quiet) var quiet = false
    }

    struct Holding: ParsableArguments {
        @Option(.ttl) var ttl: String?
        @Option(.holdAtMost) var holdAtMost: String?
        @Option(
            .killAfter,
            help: "The time from TERM to KILL at --hold-at-most, or if a late renewal succeeds after TERM."
        )
        var killAfter: String?
    }

    struct Reporting: ParsableArguments {
        @Option(.conflictExitCode) var conflictExitCode: String?
        @Option(.label) var label: String?
    }
}
