import DistributedLocks
import DistributedLocksTesting
import Logging
import ServiceLifecycle
import Testing
import ZooKeeperLocks

/// The Swift code of the manual at 4bc79b9 (0.6.0), where it uses more than that of bfcbb10. Do not change it.
@Suite(.timeLimit(.minutes(2))) struct Manual060Promises {
    private struct QueueConsumer: Service {
        let starts: AsyncStream<Void>.Continuation

        func run() async throws {
            starts.finish()
            try await gracefulShutdown()
        }
    }

    /// 15 June 2027, at noon in UTC.
    private static let now = UnixTime(microseconds: 1_813_060_800_000_000)
    /// June 2027 in Berlin.
    private static let june = JobPeriod(
        start: UnixTime(microseconds: 1_811_800_800_000_000),
        end: UnixTime(microseconds: 1_814_392_800_000_000)
    )

    private let locks: LockService
    private let logger = Logger(label: "server")
    private let invoiceDates = AsyncStream<UnixTime>.makeStream()
    private let consumers = AsyncStream<Void>.makeStream()

    init() {
        let clock = ManualClock(startingAt: Self.now)
        locks = LockService(MemoryStore(clock: clock.leaseClock, wallClock: clock.wallClock))
    }

    private func sendInvoices(until date: UnixTime) async throws { invoiceDates.continuation.yield(date) }

    @Test func `A job is told its period`() async throws {
        let result = try await locks.lock("invoices").once(each: .month, zone: "Europe/Berlin") { _, period in period }
        #expect(result == .ran(Self.june))

        let fixed = try await locks.lock("report").once(per: .seconds(86_400), from: Self.june.start) { _, period in
            period.end.microseconds - period.start.microseconds
        }
        #expect(fixed == .ran(86_400_000_000))
    }

    @Test func `A job with a time of day makes up for its run`() async throws {
        let lock = try locks.lock("invoices")
        let time = TimeOfDay(hour: 3)
        let invoices = try PeriodicJobService(lock, each: .month, at: time, zone: "Europe/Berlin") { _, period in
            try await sendInvoices(until: period.start)
        }

        let group = ServiceGroup(services: [locks, invoices], logger: logger)
        async let running: Void = group.run()
        let date = await invoiceDates.stream.first { _ in true }
        await group.triggerGracefulShutdown()
        try await running
        #expect(date == Self.june.start)
    }

    @Test func `A leader runs a service in its term`() async throws {
        let consumer = try LeaderService(eachTermOf: locks.election("consumer")) { _ in
            ServiceGroup(services: [QueueConsumer(starts: consumers.continuation)], logger: logger)
        }

        let group = ServiceGroup(services: [locks, consumer], logger: logger)
        async let running: Void = group.run()
        for await _ in consumers.stream {}
        await group.triggerGracefulShutdown()
        try await running
    }

    @Test func `The login to ZooKeeper can be chosen`() throws {
        var configuration = ZooKeeperConfiguration()
        #expect(configuration.authentication == .digest)
        configuration.authentication = .sasl
        #expect(configuration.authentication == ZooKeeperAuthentication(rawValue: "sasl"))
    }

    /// Only compiled: the other new parameters, and the ways to write a body.
    func settings() throws -> [any Service] {
        let lock = try locks.lock("report")
        let time = TimeOfDay(hour: 3, minute: 30)
        let start = UnixTime(microseconds: 0)
        return [
            try PeriodicJobService(lock, each: .day, at: TimeOfDay(hour: 3)) { _ in },
            try PeriodicJobService(lock, each: .day, at: time, zone: "UTC", guarantee: .atLeastOnce) { _ in },
            try PeriodicJobService(lock, each: .day, at: .init(hour: time.hour, minute: time.minute)) {
                print($0.fencingToken)
            },
            try PeriodicJobService(lock, each: .day) { _, _ in },
            try PeriodicJobService(lock, each: .day, at: nil, guarantee: .atLeastOnce) { _, _ in },
            try PeriodicJobService(lock, each: .day) { try await sendInvoices(until: $1.start) },
            try PeriodicJobService(lock, per: .seconds(60)) { _, _ in },
            try PeriodicJobService(lock, per: .seconds(60), from: start, guarantee: .atLeastOnce) { _, _ in },
            try LeaderService(eachTermOf: locks.election("consumer"), makeService: { _ in locks }),
        ]
    }

    /// Only compiled.
    func jobs(on lock: DistributedLock) async throws {
        try await lock.once(each: .day, zone: "UTC", guarantee: .atLeastOnce, timeout: nil) { _, period in
            print("billing up to \(period.start), in \(period)")
        }
        try await lock.once(per: .seconds(60), guarantee: .atLeastOnce, timeout: .seconds(5)) { _, _ in }
    }
}
