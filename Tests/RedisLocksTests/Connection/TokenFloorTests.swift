import DistributedLocks
import Testing

@testable import RedisLocks

@Suite struct TokenFloorTests {
    private static func at(_ milliseconds: Int) -> LeaseClock.Instant { .init(offset: .milliseconds(milliseconds)) }

    @Test func `The floor is a time of the server that is at most a second old`() {
        let floor = ServerTokenFloor()
        #expect(floor.value(at: Self.at(0)) == ServerTokenFloor.none)
        floor.note(FencingToken(rawValue: 1_700_000_000_000_000), floor: ServerTokenFloor.none, sent: Self.at(0))
        #expect(floor.value(at: Self.at(999)) == 1_700_000_000_000_000)
        // The next token of some name, which need not be a time.
        floor.note(FencingToken(rawValue: 1_700_000_000_000_001), floor: 1_700_000_000_000_000, sent: Self.at(900))
        #expect(floor.value(at: Self.at(999)) == 1_700_000_000_000_000)
        #expect(floor.value(at: Self.at(1_000)) == ServerTokenFloor.none)
    }
}
