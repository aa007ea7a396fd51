import ArgumentParser
import DistributedLocks

/// An option: its names, its help, and its effect on the `Arguments` of a command.
///
/// An option that several commands have is declared once, as such a value. ``OptionReader`` reads command lines with
/// lists of them, and `CommandOption+Help.swift` hands the same values to ArgumentParser.
struct CommandOption<Arguments: Sendable>: Sendable {
    /// The long name, without its dashes.
    let name: String
    /// The letters that stand for the option.
    let letters: [Character]
    /// The name of the value in the help; `nil` for a flag.
    let value: String?
    /// The help, in whole sentences.
    let help: String
    /// Parses the value, and stores it in the arguments. Bytes of the value that are not UTF-8 are escaped
    /// (``ForeignText``). Throws `ValidationError`, or `LockError` for a bad name.
    let take: @Sendable (_ value: String, _ arguments: inout Arguments) throws -> Void
}

extension CommandOption {
    init(
        _ name: String,
        _ letters: Character...,
        value: String? = nil,
        help: String,
        take: @escaping @Sendable (String, inout Arguments) throws -> Void
    ) {
        self.init(name: name, letters: letters, value: value, help: help, take: take)
    }

    /// Turns the options of one part of the arguments, such as the request, into options of the whole.
    static func of<Part>(
        _ part: any WritableKeyPath<Arguments, Part> & Sendable,
        _ options: [CommandOption<Part>]
    ) -> [Self] {
        options.map { option in
            Self(name: option.name, letters: option.letters, value: option.value, help: option.help) { value, whole in
                try option.take(value, &whole[keyPath: part])
            }
        }
    }

    /// Parses an integer, ignoring invisible characters at its ends.
    static func number<Number: FixedWidthInteger>(_ text: String) throws -> Number {
        guard let number = Number(text.withoutUnseenEnds) else { throw ValidationError("it must be a number") }
        return number
    }
}
