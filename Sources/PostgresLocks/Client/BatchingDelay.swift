import DistributedLocks

/// Decides whether a batch of requests is delayed briefly, so that more requests can join it: a value without I/O.
///
/// A connection has one batch in flight. Its answer wakes several tasks, which send their next requests almost
/// together. If the first request left at once, the others would wait for a whole round trip.
///
/// For that, only batches for a distant server are delayed, by at most an eighth of a round trip and at most 20 ms. The
/// delay ends as soon as the expected requests are there, so a task that is woken alone is not delayed.
///
/// After a hand-over within this client, the former holder often asks for the lock again. That request can only queue,
/// and alone it would hold up the new holder's release. So it waits for any other request, for at most one round trip.
struct BatchingDelay: Sendable {
    private static let distantRoundTrip = Duration.milliseconds(8)
    private static let longestDelay = Duration.milliseconds(20)

    /// The estimate of the network's latency: the shortest round trip includes the least work of the server.
    private var shortestRoundTrip: Duration?
    /// How many calls the next batch waits for, and until when.
    private var expected: (count: Int, until: LeaseClock.Instant)?
    /// The lock that was handed over, while all queued calls wait for it.
    private var handOver: (name: LockName, until: LeaseClock.Instant)?

    /// Whether round trips cost more than the work of the server.
    var isDistant: Bool { shortestRoundTrip.map { $0 >= Self.distantRoundTrip } ?? false }

    /// Records a completed round trip. `count` is the number of calls that are queued, or may come from the tasks that
    /// its answer wakes.
    mutating func expect(_ count: Int, afterTrip trip: Duration, at now: LeaseClock.Instant) {
        let shortest = min(trip, shortestRoundTrip ?? trip)
        shortestRoundTrip = shortest
        expected = nil
        handOver = nil
        guard isDistant else { return }
        let delay = min(shortest / 8, Self.longestDelay)
        expected = (min(count, CallQueue.batchSize), now.advanced(by: delay))
    }

    /// Records that this round trip has handed a lock from one claim of this client to another.
    mutating func expectRelease(of name: LockName, afterTrip trip: Duration, at now: LeaseClock.Instant) {
        handOver = (name, now.advanced(by: min(trip, Self.longestDelay)))
    }

    /// Records a request that is queued for the next batch.
    mutating func add(_ request: Request) {
        if !request.waitsExclusively || request.name != handOver?.name { handOver = nil }
    }

    /// Until when the `queued` calls wait for more; `nil` if they are to be sent now.
    func delayEnd(queued: Int, at now: LeaseClock.Instant) -> LeaseClock.Instant? {
        guard queued > 0 else { return nil }
        if let handOver, now < handOver.until { return handOver.until }
        guard let expected, queued < expected.count, now < expected.until else { return nil }
        return expected.until
    }
}
