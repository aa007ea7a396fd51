import DistributedLocksTesting
import Foundation
import Testing

@testable import DistributedLocks

/// Periods of the calendar, with the system's time zone database.
@Suite struct CalendarTests {
    private static func time(_ text: String) throws -> UnixTime {
        UnixTime(microseconds: Int64(try Date(text, strategy: .iso8601).timeIntervalSince1970) * 1_000_000)
    }

    @Test(arguments: [
        (CalendarPeriod.month, "Europe/Berlin", "2027-04-15T12:00:00Z", "2027-03-31T22:00:00Z"),
        (.month, "Europe/Berlin", "2027-03-31T12:00:00Z", "2027-02-28T23:00:00Z"),
        // From 30 s before a period on.
        (.month, "Europe/Berlin", "2026-12-31T22:59:29Z", "2026-11-30T23:00:00Z"),
        (.month, "Europe/Berlin", "2026-12-31T22:59:30Z", "2026-12-31T23:00:00Z"),
        (.week, "UTC", "2027-01-03T23:00:00Z", "2026-12-28T00:00:00Z"),
        (.week, "Europe/Berlin", "2027-01-03T23:00:00Z", "2027-01-03T23:00:00Z"),
        (.hour, "Asia/Kathmandu", "2027-01-01T10:00:00Z", "2027-01-01T09:15:00Z"),
        // Midnight is skipped; it is repeated; a whole day is skipped.
        (.day, "America/Sao_Paulo", "2018-11-04T12:00:00Z", "2018-11-04T03:00:00Z"),
        (.day, "America/Havana", "2022-11-06T05:30:00Z", "2022-11-06T04:00:00Z"),
        (.day, "Pacific/Apia", "2011-12-30T12:00:00Z", "2011-12-30T10:00:00Z"),
        // Beyond the table of the file.
        (.day, "Australia/Sydney", "2100-01-15T00:00:00Z", "2100-01-14T13:00:00Z"),
    ])
    func `A period begins at its first local instant`(
        _ period: CalendarPeriod,
        _ zone: String,
        _ now: String,
        _ start: String
    ) throws {
        #expect(try OnceSchedule(each: period, zone: zone).slot(at: Self.time(now)) == .period(Self.time(start)))
    }

    @Test(arguments: [("2027-03-27T23:00:00Z", 23), ("2027-10-30T22:00:00Z", 25)])
    func `A day of 23 or 25 hours has one daily run, and one in each hour`(_ start: String, _ hours: Int) async throws {
        let clock = ManualClock(startingAt: try Self.time(start))
        let (locks, runs) = (LockService(MemoryStore(clock: clock.leaseClock)), Recorder<CalendarPeriod>())
        func tick() async throws {
            for period in [CalendarPeriod.hour, .day] {
                try await locks.lock(period.rawValue).once(each: period, zone: "Europe/Berlin") { _ in runs.add(period)
                }
            }
            clock.jump(by: .seconds(1_200))
        }
        for _ in 0..<(hours * 3) { try await tick() }
        #expect(runs.all == [.hour, .day] + Array(repeating: .hour, count: hours - 1))
        try await tick()
        #expect(runs.all.suffix(2) == [.hour, .day])
    }

    @Test func `In UTC hours and days are the periods of fixed length, with the same marks`() throws {
        var random = SeededGenerator(seed: 1)
        for (period, seconds) in [(CalendarPeriod.hour, 3_600), (.day, 86_400)] {
            let (each, per) = (try OnceSchedule(each: period, zone: "UTC"), try OnceSchedule(every: .seconds(seconds)))
            #expect(each.noteLifetime == per.noteLifetime)
            for _ in 0..<1_000 {
                let boundary = Int64.random(in: -30_000...30_000, using: &random) * 86_400_000_000
                let time = UnixTime(microseconds: boundary + .random(in: -60_000_000...60_000_000, using: &random))
                #expect(each.slot(at: time) == per.slot(at: time))
            }
        }
        #expect(try OnceSchedule(each: .month, zone: "UTC").noteLifetime > .seconds(32 * 86_400))
    }

    @Test(arguments: ["Berlin", "Europe", "", "/etc/passwd", "../zoneinfo/UTC", "localtime", "UTC\0", "leapseconds"])
    func `An unknown zone is an error, never UTC`(_ zone: String) async throws {
        let lock = try LockService(MemoryStore()).lock("a")
        let error = await #expect(throws: LockError.self) {
            try await lock.once(each: .day, zone: zone) { _ in _ = Issue.record("the job has run") }
        }
        #expect(error?.description.contains("such as Europe/Berlin") == true)
    }

    @Test func `Without a database UTC works, and another zone says what to install`() throws {
        let database = ZoneDatabase(directory: "/no/such/folder")
        #expect(try database.rules(of: "UTC") == .utc)
        #expect(try database.rules(of: "Etc/UTC") == .utc)
        let error = #expect(throws: LockError.self) { try database.rules(of: "Europe/Berlin") }
        #expect(error?.description.hasSuffix("install the system's package tzdata") == true)
    }

    @Test(arguments: [
        ("<-02>2<-01>,M3.5.0/-1,M10.5.0/0", "2027-03-28T01:00:00Z", -2, -1),
        ("IST-1GMT0,M10.5.0,M3.5.0/1", "2027-10-31T01:00:00Z", 1, 0),
        ("AAA0BBB,J60/0,J300", "2028-03-01T00:00:00Z", 0, 1), ("AAA0BBB,59/0,300", "2028-02-29T00:00:00Z", 0, 1),
    ])
    func `A yearly rule changes the offset on time`(_ text: String, _ at: String, _ old: Int64, _ new: Int64) throws {
        let (rule, time) = (try #require(ZoneRule(ArraySlice(text.utf8))), try Self.time(at).microseconds / 1_000_000)
        #expect(rule.span(at: time - 1).offset == old * 3_600)
        #expect(rule.span(at: time) == ZoneRules.Span(start: time, offset: new * 3_600))
    }

    @Test func `A file that is cut is refused, and no damaged file or strange time traps`() throws {
        let path = ZoneDatabase.system.directory + "/Europe/Berlin"
        let bytes = Array(try Data(contentsOf: URL(fileURLWithPath: path)))
        #expect(bytes.indices.allSatisfy { ZoneRules(tzif: Array(bytes[..<$0])) == nil })
        var random = SeededGenerator(seed: 1)
        for index in bytes.indices {
            var damaged = bytes
            damaged[index] = .random(in: 0...255, using: &random)
            guard let rules = ZoneRules(tzif: damaged) else { continue }
            for time in [Int64.min / 1_000_000, 1_800_000_000, Int64.max / 1_000_000] {
                #expect(CalendarPeriod.month.start(around: time, in: rules) <= time)
            }
        }
    }
}
