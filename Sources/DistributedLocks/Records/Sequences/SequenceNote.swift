/// The highest number that has started: the lines `dlock-sequence 1` and `NUMBER`. Readers ignore further lines.
enum SequenceNote: Hashable, Sendable {
    case empty
    case number(UInt64)
    case damaged
    /// Only newer versions of this package read it.
    case newer

    private static let header = FormatMark(word: "dlock-sequence ", version: 1)

    init(_ bytes: [UInt8]) {
        let lines = bytes.split(separator: UInt8(ascii: "\n")).map { String(decoding: $0, as: UTF8.self) }
        if bytes.isEmpty {
            self = .empty
        } else if lines.count >= 2, lines[0] == Self.header.description, let number = UInt64(lines[1]) {
            self = .number(number)
        } else {
            self = Self.header.isOlder(than: lines.first ?? "") ? .newer : .damaged
        }
    }

    static func bytes(of number: UInt64) -> [UInt8] { Array("\(header)\n\(number)\n".utf8) }

    /// The number. One that cannot be read is an error, since it may be higher than any request's.
    func number(of lock: DistributedLock) throws(LockError) -> UInt64? {
        let problem: String
        switch self {
        case .empty: return nil
        case .number(let number): return number
        case .damaged: problem = "is damaged; replace it (dlock run --reset-sequence, or the policy reset)"
        case .newer: problem = "was written by a newer version of this package; upgrade this program"
        }
        let reason = "the sequence number of \"\(excerpt(lock.name.text))\" \(problem)"
        throw .storeFailed(store: lock.service.store.label, reason: reason)
    }
}
