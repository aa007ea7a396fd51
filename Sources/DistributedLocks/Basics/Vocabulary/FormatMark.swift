/// The beginning of a stored text: the kind of the text and the version of its format, for example `lease1`.
package struct FormatMark: Sendable, CustomStringConvertible {
    let word: String
    let version: Int

    package init(word: String, version: Int) { (self.word, self.version) = (word, version) }

    package var description: String { "\(word)\(version)" }

    /// Whether a text that begins with `mark` is in a format that only newer versions of this package read.
    package func isOlder(than mark: some StringProtocol) -> Bool {
        mark.hasPrefix(word) && Int(mark.dropFirst(word.count)).map { $0 > version } ?? false
    }
}
