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
        let identity: Requester.Identity
        let hasDashLabel: Bool
        let text: String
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

    /// The text for a request.
    func text(for requester: Requester) -> Text {
        let asked = UInt64(max(0, requester.waitingSince?.microseconds ?? 0))
        let written = last.withLock { last in
            if let last, last.identity === requester.identity || last.identity.holder == requester.identity.holder {
                return last
            }
            let written = write(requester.identity)
            last = written
            return written
        }
        return Text(asked: asked, hasDashLabel: written.hasDashLabel, rest: written.text)
    }

    private func write(_ identity: Requester.Identity) -> Written {
        let holder = identity.holder
        let host = holder.host.map { String(String.UnicodeScalarView($0.unicodeScalars.map { $0 == " " ? "_" : $0 })) }
        let text = "\(client) \(holder.processID.map { "\($0)" } ?? "-") \(host ?? "-") \(holder.label ?? "-")"
        return Written(identity: identity, hasDashLabel: holder.label == "-", text: text)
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
