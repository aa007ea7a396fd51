extension String {
    /// The longest prefix of at most `limit` bytes.
    package func cut(to limit: Int) -> String {
        var text = self
        while text.utf8.count > limit { text.unicodeScalars.removeLast() }
        return text
    }
}
