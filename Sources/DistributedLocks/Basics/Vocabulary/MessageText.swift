// How text from elsewhere (names, labels, paths, arguments, replies of servers) gets into a message: escaped, bounded,
// and never a secret. `LockError.description`, the library's loggers and the command's console apply `printable` to
// each message, so a new message needs no care of its own.

/// The text as one line that is harmless on a terminal and in a log: control characters become visible escapes, and the
/// middle of a text of more than `limit` bytes is left out. The default has room for the longest name.
package func printable(_ text: String, limit: Int = 2_048) -> String {
    let text = shortened(text, to: limit)
    guard text.unicodeScalars.contains(where: isControl) else { return text }
    return text.unicodeScalars.reduce(into: "") { result, scalar in
        if isControl(scalar) {
            result += "\\u{\(String(scalar.value, radix: 16))}"
        } else {
            result.unicodeScalars.append(scalar)
        }
    }
}

/// The most bytes that a message quotes of one foreign text.
package let excerptLength = 512

/// One foreign text as a part of a message: ``printable(_:limit:)``, short, and with nothing in it that
/// ``LockError/cause`` would take for a cause.
package func excerpt(_ text: String) -> String {
    printable(text, limit: excerptLength).replacing("[errno ", with: "\\u{5b}errno ")
        .replacing("[code ", with: "\\u{5b}code ")
}

/// The text without its middle if it has more than `limit` bytes. The end stays, since a remedy comes last.
package func shortened(_ text: String, to limit: Int) -> String {
    let bytes = text.utf8
    guard bytes.count > limit else { return text }
    // The note fits within the limit, so that a second pass changes nothing.
    let room = max(0, limit - 40)
    var headEnd = bytes.index(bytes.startIndex, offsetBy: room - room / 3)
    var tailStart = bytes.index(bytes.endIndex, offsetBy: -(room / 3))
    while UTF8.isContinuation(bytes[headEnd]) { bytes.formIndex(before: &headEnd) }
    while tailStart < bytes.endIndex, UTF8.isContinuation(bytes[tailStart]) { bytes.formIndex(after: &tailStart) }
    let missing = bytes.distance(from: headEnd, to: tailStart)
    return "\(Substring(bytes[..<headEnd]))… (\(missing) more bytes) …\(Substring(bytes[tailStart...]))"
}

/// Whether a scalar can change other text on a terminal: control, direction and other format characters, and line
/// separators.
package func isControl(_ scalar: Unicode.Scalar) -> Bool {
    switch scalar.properties.generalCategory {
    case .control, .format, .lineSeparator, .paragraphSeparator: true
    default: false
    }
}

/// Whether a text has the marks of a connection string in any notation: `user:password@host`, `key=value`, a query, or
/// the options of a command line. No message repeats such a text unless it was understood.
package func mayHoldSecret(_ text: some StringProtocol) -> Bool {
    text.utf8.contains { "@=?".utf8.contains($0) } || Array(text.utf8).contains(Array(" -".utf8))
}
