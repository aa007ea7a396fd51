@testable import DistributedLocks

extension FuzzTarget {
    /// What other clients have stored of a sequence, a history or displaced slots, and a period as a user writes it.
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
        if let page = SlotPage(bytes) { try require(SlotPage(page.bytes) == page, "slots are read as written") }
        if let time = WrittenTime(String(decoding: bytes, as: UTF8.self))?.time(in: .utc), time.microseconds >= 0 {
            let again = WrittenTime(time.shortText(minutesFromUTC: 0))?.time(in: .utc)
            try require(again == nil || again?.wholeSeconds == time.wholeSeconds, "a time is read as it is shown")
        }
        guard let page = HistoryPage(bytes) else { return }
        let again = HistoryPage(page.bytes)
        try require(page.bytes.count <= LockNote.maximumLength, "a page fits into a note")
        try require(again?.bytes == page.bytes && again?.records.count == page.records.count, "a page is stable")
    }
}
