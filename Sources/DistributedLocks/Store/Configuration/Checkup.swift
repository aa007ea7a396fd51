public import Logging

/// What a diagnosis of a store assumes, and what it runs with; see ``NamedStore/diagnose(_:)``.
public struct Checkup: Sendable {
    /// The lease TTL of the locks.
    public var ttl = Duration.seconds(30)
    /// Measures round trips, and ends waits.
    public var clock = LeaseClock.continuous
    /// The clock that those of servers are compared with.
    public var wallClock = WallClock.system
    /// The source of the names of trial locks.
    public var random = RandomSource.system
    /// Gets the messages of the clients.
    public var logger = Logger.current

    /// The default lease TTL, and the clocks of this machine.
    public init() {}
}

extension Checkup {
    /// A name that no other program uses.
    package func scratchName() -> String { "dlock-doctor-\(OwnerID(from: random).description.prefix(12))" }

    /// The median time of a step. It runs 21 times, or for a second, but 3 times at the least.
    package func medianTime(of step: () async throws -> Void) async rethrows -> Duration {
        let end = clock.now.advanced(by: .seconds(1))
        var times: [Duration] = []
        while times.count < 3 || times.count < 21 && clock.now < end {
            let start = clock.now
            try await step()
            times.append(start.duration(to: clock.now))
        }
        return times.sorted()[times.count / 2]
    }
}
