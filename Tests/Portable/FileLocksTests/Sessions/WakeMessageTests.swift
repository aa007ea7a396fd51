import DistributedLocks
import Testing

@Suite struct WakeMessageTests {
    @Test func `Messages survive the round trip, and other bytes are no messages`() {
        let message = WakeMessage(.granted, owner: OwnerID(high: 1, low: .max), token: FencingToken(rawValue: 1 << 60))
        #expect(message.bytes.count == WakeMessage.size)
        #expect(WakeMessage(message.bytes[...]) == message)
        #expect(WakeMessage(message.bytes.dropLast()) == nil)
        var other = message.bytes
        other[0] ^= 1
        #expect(WakeMessage(other[...]) == nil)
        other = message.bytes
        other[7] = 99
        #expect(WakeMessage(other[...]) == nil)
    }
}
