import DistributedLocks

/// What a client says of itself in the texts of its locks: `ASKED CLIENT PID HOST LABEL`.
///
/// The client listens to the channel `PREFIXdlock:CLIENT`. Its key prefix is also the beginning of the lock's key, so
/// its length in bytes is enough to find the channel: it stands behind the identifier (`CLIENT+4`), if there is a
/// prefix. What is not known is `-`, or `0` for the time, in microseconds since 1970, since when the client has wanted
/// the lock. A zero before that time says that the label is `-` itself; older clients read the same time.
struct ClientText: Hashable, Sendable {
    /// Identifies the client.
    let client: OwnerID
    /// The process and its label.
    let holder: Holder
}

extension ClientText {
    /// Reads a text; `nil` for anything else.
    init?(_ text: Substring) {
        // Byte-wise: a label may begin with what joins the space before it to one character.
        let words = text.utf8.split(separator: UInt8(ascii: " "), maxSplits: 4, omittingEmptySubsequences: false)
            .map(Substring.init)
        guard words.count == 5, let asked = Int64(words[0]),
            let client = OwnerID(Substring(words[1].utf8.prefix { $0 != UInt8(ascii: "+") }))
        else { return nil }
        let hasDashLabel = words[0].utf8.count > 1 && words[0].utf8.first == UInt8(ascii: "0")
        self.client = client
        holder = Holder(
            host: Self.unlessAbsent(words[3]),
            processID: Int32(words[2]),
            label: Self.unlessAbsent(words[4]) ?? (hasDashLabel ? "-" : nil),
            waitingSince: asked > 0 ? UnixTime(microseconds: asked) : nil
        )
    }

    private static func unlessAbsent(_ word: Substring) -> String? {
        guard word.utf8.count <= Holder.maximumLabelLength else {
            return String(word.prefix(Holder.maximumLabelLength))
        }
        return word == "-" ? nil : String(word)
    }
}
