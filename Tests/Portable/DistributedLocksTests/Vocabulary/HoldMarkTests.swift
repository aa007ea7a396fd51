import Testing

@testable import DistributedLocks

/// `dlock hold` keeps a lock for as long as any process has a certain file descriptor open. To let an operator find
/// those processes, it stores a mark in the holder's label: `dlock-hold OFFSET[,LABEL]`, with the offset of a byte that
/// it has locked in that file. Decoding must restore the user's label, and take no other text for a mark.
@Suite struct HoldMarkTests {
    private let mark = HoldMark(offset: 1 << 61)

    @Test(arguments: [nil, "deploy.sh", "a,b", "dlock-hold 7"] as [String?])
    func `A label is the same after its mark was stored and read`(label: String?) {
        var holder = Holder(label: label)
        holder.holdMark = mark
        let stored = holder.storingHoldMark(limit: 256)
        #expect(stored.holdMark == nil)
        #expect(stored.decoded == holder)
        #expect(stored.decoded.decoded == holder)
    }

    @Test func `The mark of a hold and that of --next fit into one label`() {
        let label = NextLabel.text(mark.marking(String(repeating: "x", count: 64), limit: 64), limit: 64)
        let decoded = Holder(label: label).decoded
        #expect(label.utf8.count == 64)
        #expect(decoded.holdMark == mark)
        #expect(decoded.goesNext)
    }

    @Test(arguments: ["dlock-hold", "dlock-hold ", "dlock-hold ,x", "dlock-hold 1; reboot", "my dlock-hold 1"])
    func `A label that only resembles the mark of a hold is not decoded as one`(label: String) {
        #expect(Holder(label: label).decoded == Holder(label: label))
    }
}
