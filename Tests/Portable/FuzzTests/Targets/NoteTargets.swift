@testable import DistributedLocks

extension FuzzTarget {
    /// What other clients have stored of a sequence or a history.
    static let notes = FuzzTarget(name: "notes") { bytes in
        if case .number(let number) = SequenceNote(bytes) {
            try require(SequenceNote(SequenceNote.bytes(of: number)) == .number(number), "a number is read as written")
        }
        if let label = SequenceLabel(of: Holder(label: String(decoding: bytes, as: UTF8.self))) {
            try require(
                SequenceLabel(of: Holder(label: label.text(limit: .max))) == label,
                "a label is read as written"
            )
        }
        guard let page = HistoryPage(bytes) else { return }
        let again = HistoryPage(page.bytes)
        try require(page.bytes.count <= LockNote.maximumLength, "a page fits into a note")
        try require(again?.bytes == page.bytes && again?.records.count == page.records.count, "a page is stable")
    }
}
