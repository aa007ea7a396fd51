/// An option that the one before has taken as its value, as in `--label $EMPTY --shared`.
struct SwallowedOption: Sendable {
    /// The swallowed option, with its dashes.
    let option: String
    /// The name of the option before it.
    let by: String

    func warn() {
        Console.error(
            """
            warning: \(option) is taken as the value of --\(by); is a variable between them \
            empty? If the value is right, write --\(by)=VALUE
            """
        )
    }
}
