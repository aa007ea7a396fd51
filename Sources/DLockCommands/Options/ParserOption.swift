/// An option that ArgumentParser adds to every command, such as `--help`. ``OptionReader`` throws it, so that the
/// caller passes the option on to ArgumentParser.
struct ParserOption: Error {
    let text: String

    init?(_ text: String) {
        guard ["-h", "--help", "--help-hidden", "--version", "--experimental-dump-help"].contains(text) else {
            return nil
        }
        self.text = text
    }
}
