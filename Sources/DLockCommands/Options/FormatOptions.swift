import ArgumentParser

/// The output format of `dlock status` and `dlock list`.
struct FormatOptions: ParsableArguments {
    enum Format: String, CaseIterable, ExpressibleByArgument {
        case text, json, prometheus
    }

    @Flag(help: "Print JSON: short for --format json.")
    private var json = false
    @Option(name: .customLong("format"), help: ArgumentHelp("The output format.", valueName: "format"))
    private var named: Format?

    var format: Format { named ?? (json ? .json : .text) }

    /// The option that was given; `nil` if none was.
    var given: String? { json ? "--json" : named.map { _ in "--format" } }

    func validate() throws {
        guard !json || format == .json else { throw ValidationError("--json and --format contradict each other") }
    }
}
