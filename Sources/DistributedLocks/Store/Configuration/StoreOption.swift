/// An option in the URL of a store, described for help, documentation and messages.
public struct StoreOption: Hashable, Sendable {
    /// The text before the equals sign.
    public let name: String
    /// The valid values: `a duration from 1ms to 1d`.
    public let takes: String
    /// A valid value.
    public let example: String
    /// The default value; `nil` if there is none.
    public let usual: String?
    /// The meaning of the option: a sentence without its full stop.
    public let meaning: String

    /// Describes an option.
    public init(name: String, takes: String, example: String, usual: String? = nil, meaning: String) {
        self.name = name
        self.takes = takes
        self.example = example
        self.usual = usual
        self.meaning = meaning
    }

    /// The error for a value that is not valid, which does not repeat the value.
    public var invalidValue: LockError {
        .invalid("\(name) takes \(takes), such as \(name)=\(example)")
    }
}
