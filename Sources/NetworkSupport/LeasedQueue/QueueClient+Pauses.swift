package import DistributedLocks

// What a claim does while its server grants no lock, since it may have lost some.

/// A request cannot wait for the end of a pause.
package struct PauseRefusal: Error {
    package let pause: GrantPause

    package init(pause: GrantPause) { self.pause = pause }
}

extension QueueClient {
    /// Throws unless a pause ends within the claim's wait limit; for a try, within the request timeout.
    package func checkEnd(of pause: GrantPause, for record: ClaimRecord) throws(PauseRefusal) {
        let limit = record.mayWait ? record.effort.waitLimit.deadline : record.effort.end
        let endsInTime = limit.map { clock.now.advanced(by: pause.remaining) < $0 } ?? true
        guard endsInTime, !pause.isEndless else { throw PauseRefusal(pause: pause) }
    }

    /// Sleeps in an acquire, until the time has passed or the store closes.
    package func sleep(for time: Duration, _ record: ClaimRecord) async throws {
        try await record.interruption.running { [tasks, clock] in _ = await tasks.pause(for: time, on: clock) }
        try Task.checkCancellation()
    }
}
