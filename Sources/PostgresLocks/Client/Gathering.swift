import DistributedLocks

/// Decides whether a batch waits a moment for further calls: a value without I/O.
///
/// Tasks that are woken together send their next calls almost together. If the first call left at once, the others
/// would wait for a whole round trip. A task that is woken alone is not delayed.
struct Gathering: Sendable {
    private static let distantTrip = Duration.milliseconds(8)
    private static let longestPause = Duration.milliseconds(20)

    /// The shortest one has the least of the server's own time.
    private var shortestTrip: Duration?
    private var expected: (count: Int, until: LeaseClock.Instant)?

    /// Whether round trips cost more than the work of the server.
    var isDistant: Bool { shortestTrip.map { $0 >= Self.distantTrip } ?? false }

    /// A round trip has ended. `count` calls are queued, or may come from the tasks that it wakes.
    mutating func expect(_ count: Int, afterTrip trip: Duration, at now: LeaseClock.Instant) {
        let shortest = min(trip, shortestTrip ?? trip)
        shortestTrip = shortest
        expected = nil
        guard isDistant else { return }
        let pause = min(shortest / 8, Self.longestPause)
        expected = (min(count, CallQueue.batchSize), now.advanced(by: pause))
    }

    /// Until when so many calls wait for others; `nil` if they leave now.
    func pauseEnd(queued: Int, at now: LeaseClock.Instant) -> LeaseClock.Instant? {
        guard let expected, queued > 0, queued < expected.count, now < expected.until else { return nil }
        return expected.until
    }
}
