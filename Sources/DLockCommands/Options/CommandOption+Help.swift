import ArgumentParser

// Hands a `CommandOption` to ArgumentParser, so that no command spells out its names, value name or help again.
// ArgumentParser finds options only as properties, and needs them for the help and the shell completions even where
// `OptionReader` reads the command line. A `help` parameter replaces the text for a command in which the option has
// another effect than in `dlock run`.

extension Option {
    /// Declares an option with a value.
    init<Element: ExpressibleByArgument>(_ option: CommandOption<some Any>, help: String? = nil)
    where Value == Element? {
        self.init(name: option.names, help: option.argumentHelp(help))
    }

    /// Declares an option with a value that `transform` parses.
    init<Element>(_ option: CommandOption<some Any>, transform: @escaping @Sendable (String) throws -> Element)
    where Value == Element? {
        self.init(name: option.names, help: option.argumentHelp(), transform: transform)
    }

    /// Declares an option that must be given.
    init(
        required option: CommandOption<some Any>,
        help: String,
        transform: @escaping @Sendable (String) throws -> Value
    ) {
        self.init(name: option.names, help: option.argumentHelp(help), transform: transform)
    }

    /// Declares an option with a default, which ArgumentParser appends to `help`.
    init(wrappedValue: Value, _ option: CommandOption<some Any>, help: String) where Value: ExpressibleByArgument {
        self.init(wrappedValue: wrappedValue, name: option.names, help: option.argumentHelp(help))
    }

    /// Declares an option that can be given several times.
    init(wrappedValue: [String], _ option: CommandOption<some Any>) where Value == [String] {
        self.init(wrappedValue: wrappedValue, name: option.names, help: option.argumentHelp())
    }

    /// Declares an option that can be given several times, with values that `transform` parses.
    init<Element>(
        wrappedValue: [Element],
        _ option: CommandOption<some Any>,
        help: String,
        transform: @escaping @Sendable (String) throws -> Element
    ) where Value == [Element] {
        self.init(wrappedValue: wrappedValue, name: option.names, help: option.argumentHelp(help), transform: transform)
    }
}

extension Flag where Value == Bool {
    /// Declares an option without a value.
    init(wrappedValue: Bool, _ option: CommandOption<some Any>, help: String? = nil) {
        self.init(wrappedValue: wrappedValue, name: option.names, help: option.argumentHelp(help))
    }
}

extension CommandOption {
    fileprivate var names: NameSpecification {
        NameSpecification(letters.map { .customShort($0) } + [.customLong(name)])
    }

    fileprivate func argumentHelp(_ replacement: String? = nil) -> ArgumentHelp {
        ArgumentHelp(replacement ?? help, valueName: value)
    }
}
