import ArgumentParser

// The parser of arguments needs these declarations for the help and the completions of shells, even if `OptionReader`
// reads the command line.

extension Option {
    /// Declares an option with a value.
    init(_ option: CommandOption<some Any>) where Value == String? {
        self.init(name: option.names, help: ArgumentHelp(option.help, valueName: option.value))
    }

    /// Declares an option that can be given several times.
    init(wrappedValue: [String], _ option: CommandOption<some Any>) where Value == [String] {
        self.init(
            wrappedValue: wrappedValue,
            name: option.names,
            help: ArgumentHelp(option.help, valueName: option.value)
        )
    }
}

extension Flag where Value == Bool {
    /// Declares an option without a value.
    init(wrappedValue: Bool, _ option: CommandOption<some Any>) {
        self.init(wrappedValue: wrappedValue, name: option.names, help: ArgumentHelp(option.help))
    }
}
