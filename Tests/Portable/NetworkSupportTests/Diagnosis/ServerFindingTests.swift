import DistributedLocks
import NetworkSupport
import Testing

/// The verdicts of `dlock doctor`, which diagnoses a store, on a server's round trip and clock. The server may have
/// read its clock at any time between request and reply, so only a time well outside that span counts as skew.
@Suite struct ServerFindingTests {
    @Test(arguments: [(249, Finding.Verdict.ok), (250, .warning), (999, .warning), (1_000, .unfit)])
    func `A round trip of a quarter of its limit or more gets a warning`(
        _ milliseconds: Int,
        _ verdict: Finding.Verdict
    ) {
        #expect(Finding.roundTrip(.milliseconds(milliseconds), limit: .seconds(1), remedy: "").verdict == verdict)
    }

    @Test(arguments: [(97, "3 s behind"), (99, "agrees"), (105, "agrees"), (111, "agrees"), (114, "4 s ahead")])
    func `The clock check allows for the time that its request took`(_ seconds: Int, _ words: String) {
        func time(_ seconds: Int) -> UnixTime { UnixTime(microseconds: Int64(seconds) * 1_000_000) }
        #expect(Finding.clock(time(seconds), asked: time(100), answered: time(110)).found.contains(words))
    }
}
