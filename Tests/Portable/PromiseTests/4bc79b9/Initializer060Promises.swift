import DistributedLocks
import Testing

/// Only compiled: each initializer of `PeriodicJobService` at 4bc79b9 (0.6.0), as a function. Do not change it.
///
/// Such a reference names all parameters. So it breaks if one is added, even with a default.
@Suite struct Initializer060Promises {
    typealias Body = @isolated(any) @Sendable (Lease) async throws -> Void
    typealias PeriodBody = @isolated(any) @Sendable (Lease, JobPeriod) async throws -> Void

    typealias Calendar<Work> = (DistributedLock, CalendarPeriod, String, OnceGuarantee, Work) throws ->
        PeriodicJobService
    typealias Timed<Time, Work> =
        (DistributedLock, CalendarPeriod, Time, String, OnceGuarantee, Work) throws -> PeriodicJobService
    typealias Fixed<Work> = (DistributedLock, Duration, UnixTime, OnceGuarantee, Work) throws -> PeriodicJobService

    static func withTypes() {
        let _: Calendar<Body> = PeriodicJobService.init(_:each:zone:guarantee:_:)
        let _: Timed<TimeOfDay, Body> = PeriodicJobService.init(_:each:at:zone:guarantee:_:)
        let _: Timed<TimeOfDay, PeriodBody> = PeriodicJobService.init(_:each:at:zone:guarantee:_:)
        let _: Timed<TimeOfDay?, PeriodBody> = PeriodicJobService.init(_:each:at:zone:guarantee:_:)
        let _: Fixed<Body> = PeriodicJobService.init(_:per:from:guarantee:_:)
        let _: Fixed<PeriodBody> = PeriodicJobService.init(_:per:from:guarantee:_:)
    }

    /// Only one initializer has this name, so it needs no type.
    static func withoutType(_ lock: DistributedLock) throws -> PeriodicJobService {
        let make = PeriodicJobService.init(_:each:zone:guarantee:_:)
        return try make(lock, .day, "UTC", .atMostOnce) { _ in }
    }
}
