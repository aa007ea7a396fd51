import DistributedLocksTesting
import Testing

@testable import DistributedLocks

@Suite struct LatchTests {
    let latch = Latch<Int>()

    @Test func `Each waiter gets the first value, before and after it is delivered`() async {
        let early = latch.enter()
        let waiting = Task { [latch] in await latch.value(for: early) }
        let entered = latch.enter()
        #expect(latch.current == nil)
        latch.open(1)
        latch.open(2)
        #expect(await waiting.value == 1)
        #expect(await latch.value(for: entered) == 1)
        #expect(await latch.value(for: latch.enter()) == 1)
        #expect(latch.current == 1)
    }

    @Test func `A waiter that is made to give up gets no value, and the others wait on`() async {
        let before = latch.enter()
        latch.giveUp(before)
        #expect(await latch.value(for: before) == nil)
        let other = latch.enter()
        latch.giveUp(other)
        latch.giveUp(other)
        let stays = latch.enter()
        let waiting = Task { [latch] in await latch.value(for: stays) }
        latch.open(3)
        #expect(await waiting.value == 3)
        latch.giveUp(stays)
    }

    @Test func `Each waiter returns when giving up and opening race`() async {
        for _ in 0..<500 {
            let latch = Latch<Int>()
            let waiter = latch.enter()
            async let value = latch.value(for: waiter)
            async let opened: Void = latch.open(1)
            async let givenUp: Void = latch.giveUp(waiter)
            _ = await (opened, givenUp)
            let result = await value
            #expect(result == nil || result == 1)
        }
    }

    @Test func `Cancellation does not end a wait`() async {
        let waiter = latch.enter()
        let waiting = Task { [latch] in await latch.value(for: waiter) }
        waiting.cancel()
        for _ in 0..<20 { await Task.yield() }
        latch.open(5)
        #expect(await waiting.value == 5)
    }

    @Test func `A wait that may be cancelled ends at once then, and the others go on`() async throws {
        let patient = Task { [latch] in try await latch.value() }
        let cancelled = Task { [latch] in try await latch.value() }
        for _ in 0..<20 { await Task.yield() }
        cancelled.cancel()
        await #expect(throws: CancellationError.self) { try await cancelled.value }
        latch.open(7)
        #expect(try await patient.value == 7)
        #expect(try await latch.value() == 7 && latch.isDeserted)
    }
}
