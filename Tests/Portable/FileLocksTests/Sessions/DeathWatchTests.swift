import Testing

@testable import DistributedLocks

@Suite struct DeathWatchTests {
    private let now = ContinuousClock.now

    @Test(arguments: [false, true])
    func `Without a pipe a live session is probed until it is dead`(hasHungUp: Bool) throws {
        var watch = DeathWatch(nil, at: now)
        if hasHungUp { watch.hungUp(at: now) }
        for _ in 0..<20 { watch.provedAlive(at: now) }
        #expect(watch.nextProbe == now + .milliseconds(100))
        watch.end()
        #expect(watch.nextProbe == nil)
    }

    @Test func `With a pipe no timer runs after the first probe`() throws {
        var watch = DeathWatch(try Descriptor.open("/dev/null", 0), at: now)
        #expect(watch.nextProbe != nil)
        watch.provedAlive(at: now)
        #expect(watch.nextProbe == nil)
    }
}
