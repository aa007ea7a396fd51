import Testing

@testable import DistributedLocks

/// A lock's history of recent holds is stored as text, in pages of limited size. Flagging a record as `replaced` must
/// not make its page longer, even if the holder's label has taken all the room.
@Suite struct HistoryPageTests {
    @Test func `The mark of a replaced run follows the label, which is cut to make room`() throws {
        var record = HoldRecord(
            holder: Holder(label: String(repeating: "x", count: 500)),
            token: FencingToken(rawValue: 1),
            began: UnixTime(microseconds: 1),
            outcome: .ended(code: 0),
            id: 1,
            owner: 1
        )
        var page = HistoryPage(records: [record])
        let length = page.bytes.count
        record.wasReplaced = true
        _ = page.replace(1, with: record)
        #expect(page.bytes.count == length)
        #expect(String(decoding: page.bytes, as: UTF8.self).hasSuffix("x…\treplaced"))
        let read = try #require(HistoryPage(page.bytes)?.records.first)
        #expect(read.wasReplaced && read.outcome == .ended(code: 0))
    }
}
