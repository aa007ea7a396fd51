import Testing

@testable import DistributedLocks
@testable import TestSupport

/// The file store batches the waiters that join (arrivals) or leave (departures) the queue in a lock file. One call of
/// `perform` locks the file, handles at most `FileSession.portion` of each, in order, and returns the rest.
@Suite struct WorkQueueTests {
    @Test func `A large batch is done in portions, between which other processes can use the lock file`() async throws {
        let room = try StoreRoom()
        let store = try room.store()
        let held = try claim("x")
        _ = try await store.take(held)
        let session = try store.session()
        let claims = try (0..<FileSession.portion + 3).map { _ in try claim("x") }
        var batch = WorkQueue.Batch()
        batch.arrivals = claims.map { claim in
            let request = LockRequest(claim: claim, holder: Holder(), ttl: .seconds(30), waitLimit: .unlimited)
            return WorkQueue.Arrival(request: request, isRetry: false, slot: WaitSlot(), queued: nil)
        }
        batch = session.perform(batch, at: held.name, now: .now)
        #expect(batch.arrivals.map(\.request.claim) == claims.suffix(3))
        #expect(session.perform(batch, at: held.name, now: .now).isEmpty)
        #expect(try await store.status(of: held.name).waiters.map(\.owner) == claims.map(\.owner))

        batch.arrivals = []
        let start = ContinuousClock.now
        batch.departures = claims.map { WorkQueue.Departure(claim: $0, answer: Latch(), since: start) }
        let later = start.advanced(by: .seconds(60))
        batch = session.perform(batch, at: held.name, now: later)
        #expect(batch.departures.map(\.claim) == claims.suffix(3))
        // A departure times out, counted from `since`, if the file stays busy. Progress must restart that time.
        #expect(batch.departures.allSatisfy { $0.since == later }, "they have got on, and are not stuck")
        #expect(session.perform(batch, at: held.name, now: later).isEmpty)
        #expect(try await store.status(of: held.name).waiters.isEmpty)
        await store.close()
    }
}
