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
            command is ended before another machine leads and runs it. DLOCK_TOKEN has the number of the term.

            If the command ends by itself, dlock ends with its exit code, and the next machine leads.
            """
    )

    @Option(.store) var store: String?
    @Option(.restart) var restart: String?
    @OptionGroup var common: CommandOptions
}
