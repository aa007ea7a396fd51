import ArgumentParser

/// The words after the options of `dlock run` and `dlock lead`, for the help.
struct CommandArguments: ParsableArguments {
    @OptionGroup var lock: NameArgument
    @Argument(
        parsing: .captureForPassthrough,
        help: ArgumentHelp("The command and its arguments.", valueName: "command")
    )
    var command: [String] = []
}
