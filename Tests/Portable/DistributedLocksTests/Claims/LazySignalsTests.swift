import Synchronization
import Testing

@testable import DistributedLocks

@Suite struct LazySignalsTests {
    private final class Listener: LossListener {
        let reasons = Mutex<[LossReason]>([])

        func lossReported(_ reason: LossReason) { reasons.withLock { $0.append(reason) } }
    }

    @Test(arguments: 0...2)
    func `A listener hears of a loss once, whenever it begins to listen`(moment: Int) {
        let signals = LazySignals()
        let listener = Listener()
        if moment == 0 { signals.reportLoss(to: listener) }
        let signal = signals.loss
        if moment == 1 { signals.reportLoss(to: listener) }
        signal.raise(.revoked)
        if moment == 2 { signals.reportLoss(to: listener) }
        signals.loss.raise(.closed)
        #expect(listener.reasons.withLock { $0 } == [.revoked])
    }
}
