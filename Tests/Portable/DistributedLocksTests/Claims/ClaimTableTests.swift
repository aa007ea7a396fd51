import Testing

@testable import DistributedLocks

@Suite struct ClaimTableTests {
    private func claim(_ number: UInt64) throws -> LockClaim {
        LockClaim(name: try LockName("a"), mode: .shared, owner: OwnerID(high: 0, low: number))
    }

    @Test func `A claim has one state, and only the payload of that state`() throws {
        var table = ClaimTable<Void, String, String>()
        let owner = try claim(1).owner
        table.enter(try claim(1), at: (), .waiting("wait"))
        table[owner]?.hold = "hold"
        #expect(table[owner]?.wait == "wait" && table[owner]?.hold == nil && table[owner]?.signals == nil)
        table.enter(try claim(1), at: (), .held("hold", HolderSignals(noticingWaiters: false)))
        table[owner]?.wait = "wait"
        table[owner]?.hold = "changed"
        #expect(table.all.count == 1 && table[owner]?.wait == nil && table[owner]?.hold == "changed")
    }

    @Test func `Closing ends the waits in their order before any loss, and refuses later claims`() throws {
        var table = ClaimTable<Void, UInt64, Void>()
        let (signals, loss) = (HolderSignals(noticingWaiters: false), Latch<LossReason>())
        signals.loss.listen(loss.open)
        table.enter(try claim(0), at: (), .held((), signals))
        for number in (1...20 as ClosedRange<UInt64>).reversed() {
            table.enter(try claim(number), at: (), .waiting(number))
        }
        var ended: [UInt64] = []
        table.close().announce(.closed) { if loss.current == nil { ended.append($0) } }
        #expect(ended == (1...20).reversed() && loss.current == .closed)
        let isEntered = table.enter(try claim(21), at: (), .pending)
        #expect(!isEntered && table.all.isEmpty)
    }
}
