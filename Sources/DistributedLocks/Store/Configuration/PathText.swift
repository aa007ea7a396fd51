extension StringProtocol {
    /// Whether the text, as a path, begins at the root.
    package var isAbsolutePath: Bool { utf8.first == UInt8(ascii: "/") }

    /// Whether the text, as a path, ends with a slash; byte for byte, as in ``allPathParts``.
    package var endsWithSlash: Bool { Substring(self).utf8.last == UInt8(ascii: "/") }

    /// The parts between the slashes of a path, empty ones included.
    ///
    /// Split by bytes, as systems and servers do: `String.split` misses a slash that is followed by a combining
    /// character, such as U+0301.
    package var allPathParts: [Substring] { pathParts(omittingEmpty: false) }

    /// The parts between the slashes of a path, without empty ones; see ``allPathParts``.
    package var pathParts: [Substring] { pathParts(omittingEmpty: true) }

    private func pathParts(omittingEmpty: Bool) -> [Substring] {
        Substring(self).utf8.split(separator: UInt8(ascii: "/"), omittingEmptySubsequences: omittingEmpty)
            .map(Substring.init)
    }
}
