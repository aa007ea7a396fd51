import ServerSupport

/// A line of text.
struct Line: ProxiedFrame, Equatable {
    let text: String

    init(_ text: String) {
        self.text = text
    }

    /// Takes the first line; `nil` if it is not complete.
    init?(takingFrom bytes: inout [UInt8]) {
        guard let end = bytes.firstIndex(of: 10) else { return nil }
        text = String(decoding: bytes[..<end], as: UTF8.self)
        bytes.removeFirst(end + 1)
    }

    var bytes: [UInt8] { Array("\(text)\n".utf8) }
}
