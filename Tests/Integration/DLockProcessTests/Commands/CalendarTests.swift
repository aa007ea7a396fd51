import Foundation
import TestSupport
import Testing

@testable import DistributedLocks
@testable import ServerSupport

/// Checks `dlock run --once-each PERIOD --zone ZONE`, which runs a job once in each calendar hour, day, week or month.
/// A period must begin at its local time in the zone. The slot in a job's status is the start of its period, in UTC.
@Suite(.timeLimit(.minutes(10))) struct CalendarTests {
    @Test(arguments: TestedStore.representative)
    func `A month begins in its zone, and a day of UTC has the run of --once-per 1d`(_ store: TestedStore) async throws
    {
        try await store.with { tool in
            func runs(_ name: String, _ options: [String]...) async throws -> (count: Int, slots: Set<String>) {
                var (count, slots) = (0, Set<String>())
                for words in options {
                    if try await tool.run(["run"] + words + [name, "echo", "ran"]).output == "ran\n" { count += 1 }
                    let run = try await tool.run("status", "--json", name).json()["last_run"] as? Finished.Members
                    slots.insert(try #require(run?["slot"] as? String))
                }
                return (count, slots)
            }
            // A period may end during the test, so the checks expect one run for each slot seen. Midnight in Kathmandu
            // (UTC+5:45) is 18:15 UTC.
            let month = ["--once-each", "month", "--zone", "Asia/Kathmandu"]
            let monthly = try await runs("a", month, month)
            #expect(monthly.count == monthly.slots.count && monthly.slots.allSatisfy { $0.hasSuffix("T18:15:00.000Z") })
            let daily = try await runs("b", ["--once-per", "1d"], ["--once-each", "day"], ["--once-per", "1d"])
            #expect(daily.count == daily.slots.count && daily.slots.allSatisfy { $0.hasSuffix("T00:00:00.000Z") })
        }
    }

    @Test(arguments: [
        ("--once-each day --zone Asia/Nowhere", "tzdata-legacy"),
        ("--once-each day --zone Berlin", "unknown time zone \"Berlin\""), ("--zone UTC", "--zone needs --once-each"),
        ("--once-each 1d", "hour, day, week or month"), ("--once-each day --slot a", "contradict each other"),
        ("--once-each day --shared", "needs an exclusive lock"), ("--once-each day --zone ''", "is not a time zone"),
    ])
    func `A mistake in --once-each or --zone is a usage error, and nothing runs`(_ options: String, _ text: String)
        async throws
    {
        let finished = try await CommandLineTool().shell("dlock run \(options) job -- echo ran")
        #expect(finished.exitCode == 64 && finished.output == "" && finished.errors.contains(text), "\(finished)")
    }

    /// Python reads the same zone files. 2045 is beyond their tables of transitions, so it tests their rule for later
    /// years. The script picks two fixed days of each year, and the days around each change of the offset. For each it
    /// prints the zone, the time at 22:00, and the starts of that day, its week and its month.
    @Test func `Months, weeks and days of every zone begin where Python's zoneinfo has them`() async throws {
        let script = """
            import zoneinfo
            from datetime import date, datetime, time, timedelta
            for name in sorted(zoneinfo.available_timezones() - {"localtime"}):
                zone = zoneinfo.ZoneInfo(name)
                def at(day, hour): return int(datetime.combine(day, time(hour), zone).timestamp())
                for year in (2027, 2045):
                    for day in (date(year, 1, 1) + timedelta(n) for n in range(365)):
                        if day.timetuple().tm_yday in (1, 200) or at(day + timedelta(1), 0) - at(day - timedelta(1), 0) != 172800:
                            print(name, at(day, 22), at(day, 0), at(day - timedelta(day.weekday()), 0), at(day.replace(day=1), 0))
            """
        let lines = try await runProgram(["python3", "-c", script]).output.split(separator: "\n")
        #expect(lines.count > 2_000)
        for rows in lines.map({ $0.split(separator: " ") }).groups(by: { $0[0] }) {
            let zone = try ZoneDatabase.system.rules(of: String(rows[0][0]))
            for row in rows {
                let numbers = row.dropFirst().compactMap { Int64($0) }
                let starts = [CalendarPeriod.day, .week, .month].map { $0.start(around: numbers[0], in: zone) }
                #expect(starts == Array(numbers.dropFirst()), "\(row)")
            }
        }
    }
}
