/// An option that the preceding option has taken as its value. In `--label $EMPTY --shared` the shell drops the empty
/// word, so the label becomes "--shared" and the lock is exclusive. The value may be meant, so this is only a warning.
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
