import ArgumentParser

/// The options that `dlock run` and `dlock lead` have in common.
struct CommandOptions: ParsableArguments {
    @Flag(.record) var record = false
    @Option(.ttl) var ttl: String?
    @Option(.killAfter) var killAfter: String?
    @Option(.label) var label: String?
    @Flag(.quiet) var quiet = false
    @Option(.command) var shellLine: String?

    @OptionGroup var lock: NameArgument
    @Argument(
        parsing: .captureForPassthrough,
        help: ArgumentHelp("The command and its arguments.", valueName: "command")
    )
    var command: [String] = []
}
