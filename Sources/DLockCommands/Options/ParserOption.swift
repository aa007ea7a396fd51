/// An option that the parser of arguments has for every command, for example `--help`.
struct ParserOption: Error {
    let text: String

    init?(_ text: String) {
        guard ["-h", "--help", "--help-hidden", "--version", "--experimental-dump-help"].contains(text) else {
            return nil
        }
        self.text = text
    }
}
