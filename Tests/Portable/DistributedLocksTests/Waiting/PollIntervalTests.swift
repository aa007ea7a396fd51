import DistributedLocks
import Testing

/// The pause between two polls grows by half each time, so that a short wait ends soon and a long one costs little.
@Suite struct PollIntervalTests {
    @Test func `A poll interval grows up to its limit, stays there, and can be reset`() {
        var interval = PollInterval(.milliseconds(20) ... .seconds(1))
        let pauses = (0..<100).map { _ in interval.next() }
        #expect(pauses.prefix(3) == [.milliseconds(20), .milliseconds(30), .milliseconds(45)])
        #expect(pauses.dropFirst(10).allSatisfy { $0 == .seconds(1) })
        interval.reset()
        #expect(interval.next() == .milliseconds(20))
    }
}
