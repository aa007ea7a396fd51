import DistributedLocks
import DistributedLocksTesting
import Testing

@Suite struct SimulatedClockTests {
    private func second(_ number: Int64) -> Int64 { number * 1_000_000_000 }

    private func shown(_ clock: SimulatedClock, at time: Int64) -> Duration { clock.read(time).offset }

    @Test func `A clock runs faster or slower than that of the servers, from where it began`() {
        let exact = SimulatedClock(offset: .seconds(5))
        #expect(shown(exact, at: second(10)) == .seconds(15))
        let fast = SimulatedClock(error: 10_000)
        #expect(shown(fast, at: second(100)) == .seconds(101))
        let slow = SimulatedClock(error: -500_000)
        #expect(shown(slow, at: second(100)) == .seconds(50))
    }

    @Test func `A clock jumps, and stands still, from the moment of the change`() {
        var clock = SimulatedClock(error: 10_000)
        clock.jump(by: .seconds(7), at: second(100))
        #expect(shown(clock, at: second(100)) == .seconds(108))
        clock.stop(for: .seconds(50), at: second(200))
        #expect(shown(clock, at: second(200)) == .seconds(209))
        #expect(shown(clock, at: second(250)) == .seconds(209))
        #expect(shown(clock, at: second(350)) == .seconds(310))
    }

    @Test func `The time of an instant is never too early, and hardly too late`() {
        var random = SeededGenerator(seed: 1)
        for _ in 0..<1_000 {
            var clock = SimulatedClock(error: Int64.random(in: -10_000...10_000, using: &random))
            var now: Int64 = 0
            for _ in 0..<3 {
                now += Int64.random(in: 0...1_000_000_000, using: &random)
                let change = Duration.nanoseconds(Int64.random(in: 0...1_000_000_000, using: &random))
                if Bool.random(using: &random) {
                    clock.jump(by: change, at: now)
                } else {
                    clock.stop(for: change, at: now)
                }
            }
            let wait = Duration.nanoseconds(Int64.random(in: 1...1_000_000_000, using: &random))
            let instant = clock.read(now).advanced(by: wait)
            let time = clock.time(of: instant)
            #expect(clock.read(time) >= instant)
            #expect(clock.read(time - 10_000) < instant)
        }
    }
}
