import DistributedLocks
import Testing

@testable import RedisLocks

@Suite struct TokenFloorTests {
    private static func at(_ milliseconds: Int) -> LeaseClock.Instant { .init(offset: .milliseconds(milliseconds)) }

    @Test func `The floor is a time at which the server had the slot, and is at most a second old`() {
        let floor = ServerTokenFloor()
        #expect(floor.value(in: 7, salt: 1, at: Self.at(0)) == ServerTokenFloor.none)
        floor.note(FencingToken(rawValue: 1_700_000_000_000_000), in: 7, salt: 1, sent: Self.at(0))
        #expect(floor.value(in: 7, salt: 1, at: Self.at(999)) == 1_700_000_000_000_000)
        #expect(floor.value(in: 7, salt: 2, at: Self.at(999)) == ServerTokenFloor.none)
        #expect(floor.value(in: 8, salt: 1, at: Self.at(999)) == ServerTokenFloor.none)
        #expect(floor.value(in: 7, salt: 1, at: Self.at(1_000)) == ServerTokenFloor.none)
    }
}
