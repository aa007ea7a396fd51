import DistributedLocks
import Testing

@testable import PostgresLocks

/// The waiters of a pool (a set of named resources) only watch its holders. The PostgreSQL client remembers what it
/// saw, a sighting, so that the server can detect a holder that a failover has made it forget. A sighting is kept until
/// such a holder must have stopped. `tables` identifies the server's tables at the time of the sighting.
@Suite struct WatchedHoldersTests {
    /// The label under which a holder of resource 0 appears on the pool's own name.
    private static let entry = "dlock-pool +1 0"

    private func time(_ seconds: Int) -> LeaseClock.Instant { .init(offset: .seconds(seconds)) }

    private func status(_ name: String, label: String = entry, lease: Int = 30) throws -> LockStatus {
        var claim = LockStatus.Participant(holder: Holder(), mode: .shared, owner: OwnerID(high: 0, low: 1))
        claim.holder.label = label
        claim.token = FencingToken(rawValue: 2)
        claim.remaining = .seconds(lease)
        return LockStatus(try LockName(name), [claim])
    }

    /// `a:pool:0` is the lock of a resource. `a:pool:,yield` only lists resources whose holders offer to give them up.
    @Test(arguments: [
        ("a", entry, true), ("a:pool:0", "job", true), ("a", "job", false), ("a:pool:,yield", entry, false),
    ])
    func `A watch remembers only the holders of a pool's resources`(name: String, label: String, isKept: Bool) throws {
        var watched = WatchedHolders()
        watched.record(try status(name, label: label), tables: 1, at: time(0))
        #expect(watched.sightings.isEmpty != isKept)
    }

    @Test(arguments: [(30, 90), (86_400, 660)])
    func `Watched holders expire a minute after their lease of at most ten minutes`(lease: Int, end: Int) throws {
        let held = try status("a", lease: lease)
        var watched = WatchedHolders()
        watched.record(held, tables: 1, at: time(0))
        #expect(watched.sighting(of: held.name, at: time(end - 1)) != nil)
        #expect(watched.sighting(of: held.name, at: time(end)) == nil)
        watched.record(try status("b"), tables: 1, at: time(end))
        #expect(watched.sightings.count == 1)
    }
}
