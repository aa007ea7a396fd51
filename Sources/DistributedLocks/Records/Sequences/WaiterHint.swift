/// The highest number in a long queue, as one request has read it: `dlock-newest 1 STARTED NUMBER OWNER`.
///
/// With it the requests behind that one step aside without reading the queue again. If the waiter has gone, each of
/// them steps aside once in vain.
struct WaiterHint: Hashable, Sendable {
    /// The stored number at that time. The hint counts until that changes.
    let started: UInt64
    let number: UInt64
    let owner: OwnerID
}

extension WaiterHint {
    /// Reading a shorter queue costs less than writing a hint.
    static let shortestQueue = 8

    private static let header = "dlock-newest 1 "

    /// `nil` for any other note.
    init?(_ bytes: [UInt8]) {
        guard bytes.starts(with: Self.header.utf8) else { return nil }
        let words = String(decoding: bytes.dropFirst(Self.header.utf8.count), as: UTF8.self).split(separator: " ")
        guard words.count >= 3, let started = UInt64(words[0]), let number = UInt64(words[1]),
            let owner = OwnerID(words[2])
        else {
            return nil
        }
        self.init(started: started, number: number, owner: owner)
    }

    var bytes: [UInt8] { Array("\(Self.header)\(started) \(number) \(owner)".utf8) }
}
