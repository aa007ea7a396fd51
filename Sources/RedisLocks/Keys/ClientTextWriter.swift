import DistributedLocks
import Synchronization

/// Writes the texts of one client, see ``ClientText``. All but the time is the same from one lock to the next, and is
/// kept.
final class ClientTextWriter: Sendable {
    /// A text in its parts, which are joined when it is encoded.
    struct Text: Sendable {
        let asked: UInt64
        let hasDashLabel: Bool
        let rest: String
    }

    private struct Written {
        let host: String?
        let processID: Int32?
        let label: String?
        let text: String

        func fits(_ holder: Holder) -> Bool {
            processID == holder.processID && host == holder.host && label == holder.label
        }
    }

    /// The channel that the client listens to.
    let channel: String
    private let client: String
    private let last = Mutex<Written?>(nil)

    /// Makes a writer.
    ///
    /// - Parameters:
    ///   - client: Identifies the client.
    ///   - prefix: The prefix of its keys.
    init(client: OwnerID, prefix: String) {
        channel = "\(prefix)dlock:\(client)"
        self.client = prefix.isEmpty ? "\(client)" : "\(client)+\(prefix.utf8.count)"
    }

    /// The text for a holder.
    func text(for holder: Holder) -> Text {
        let asked = UInt64(max(0, holder.waitingSince?.microseconds ?? 0))
        return Text(asked: asked, hasDashLabel: holder.label == "-", rest: textWithoutTime(for: holder))
    }

    private func textWithoutTime(for holder: Holder) -> String {
        last.withLock { last in
            if let last, last.fits(holder) { return last.text }
            let host =
                holder.host.map { String(String.UnicodeScalarView($0.unicodeScalars.map { $0 == " " ? "_" : $0 })) }
            let text = "\(client) \(holder.processID.map { "\($0)" } ?? "-") \(host ?? "-") \(holder.label ?? "-")"
            last = Written(host: holder.host, processID: holder.processID, label: holder.label, text: text)
            return text
        }
    }
}

extension RedisCommand {
    /// Adds a word: the text of a client.
    mutating func append(_ text: ClientTextWriter.Text) {
        var rest = text.rest
        let start = (text.hasDashLabel ? 1 : 0) + Self.digitCount(of: text.asked) + 1
        rest.withUTF8 { rest in
            append(length: start + rest.count) { word in
                var index = text.hasDashLabel ? 1 : 0
                word[0] = UInt8(ascii: "0")
                Self.write(text.asked, to: word, at: &index)
                word[index] = UInt8(ascii: " ")
                word.copy(.init(rest), to: start)
            }
        }
    }
}
