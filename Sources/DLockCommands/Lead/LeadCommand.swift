import ArgumentParser

/// The help of `dlock lead`. ``OptionReader`` reads its command line.
struct LeadCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "lead",
        abstract: "Run a command on one machine at a time: the leader.",
        usage: """
            dlock lead [<options>] <name> [--] <command> ...
            dlock lead [<options>] <name> -c <line>
            """,
        discussion: """
            Example, to be started on every machine:
              dlock lead --store redis://db1 scheduler -- ./scheduler

            One machine leads, and runs the command as 'dlock run' does. The others stand by. If the leader loses the lock, its \
            command is terminated before another machine takes over, except after a forced release, a loss of \
            the store's data, or a pause of the leader's machine. DLOCK_TOKEN has the term number.

            If the command exits by itself, dlock exits with its code, and the next machine leads.
            """
    )

    @OptionGroup(title: HelpSection.common) var common: Common
    @OptionGroup(title: HelpSection.holding) var holding: Holding
    @OptionGroup(title: HelpSection.reporting) var reporting: Reporting
    @OptionGroup var arguments: CommandArguments
}

extension LeadCommand {
    struct Common: ParsableArguments {
        @Option(.store) var store: String?
        @Option(.restart) var restart: String?
        @Option(.command) var shellLine: String?
        @Flag(.quiet) var quiet = false
    }

    struct Holding: ParsableArguments {
        @Option(.ttl) var ttl: String?
        @Option(.killAfter) var killAfter: String?
    }

    struct Reporting: ParsableArguments {
        @Option(.label) var label: String?
        @Flag(.record) var record = false
    }
}
