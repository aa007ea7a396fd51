import Testing

@testable import DistributedLocks

/// Slots, and their state in a note.
@Suite struct OnceScheduleTests {
    private static let day: Int64 = 86_400_000_000
    private static let lead: Int64 = 30_000_000

    @Test(
        arguments: [
            (0, 0), (1, 0), (day - lead - 1, 0), (day - lead, day), (day - 1, day), (day, day),
            (20_784 * day + 5, 20_784 * day), (-lead - 1, -day), (-1, 0), (-day, -day), (-day - lead - 1, -2 * day),
            (Int64.max, Int64.max / day * day), (Int64.min, Int64.min),
        ] as [(Int64, Int64)]
    )
    func `Days begin at midnight UTC, for work that begins 30 s early, too`(_ time: Int64, _ beginning: Int64) throws {
        let schedule = try OnceSchedule(every: .seconds(86_400), from: UnixTime(microseconds: 0))
        #expect(schedule.slot(at: UnixTime(microseconds: time)) == .period(UnixTime(microseconds: beginning)))
    }

    @Test func `Of a short period, one per cent is early enough`() throws {
        let schedule = try OnceSchedule(every: .seconds(60))
        for (time, beginning) in [(59_399_999, 0), (59_400_000, 60_000_000)] as [(Int64, Int64)] {
            #expect(schedule.slot(at: UnixTime(microseconds: time)) == .period(UnixTime(microseconds: beginning)))
        }
    }

    @Test(arguments: [-10, 0, 3, 1_000_003, Int64.max, Int64.min])
    func `One of the periods begins at the given time, be it past or to come`(_ start: Int64) throws {
        let length: Int64 = 7_000
        let schedule = try OnceSchedule(every: .milliseconds(7), from: UnixTime(microseconds: start))
        for time in [-20_000, 0, 1, 6_999, 7_000, 12_345_678] as [Int64] {
            guard case .period(let beginning) = schedule.slot(at: UnixTime(microseconds: time)) else {
                Issue.record("no period")
                continue
            }
            #expect((-length / 100..<length - length / 100).contains(time - beginning.microseconds))
            #expect((Int128(beginning.microseconds) - Int128(start)) % Int128(length) == 0)
        }
    }

    @Test func `Periods and names that make no sense are refused`() {
        for period in [.zero, .seconds(-1), .microseconds(999), .seconds(6 * 365 * 86_400)] as [Duration] {
            #expect(throws: LockError.self) { try OnceSchedule(every: period, from: UnixTime(microseconds: 0)) }
        }
        for name in ["", "a\nb", "a\r\nb", String(repeating: "é", count: 129)] {
            #expect(throws: LockError.self) { try OnceSchedule(named: name) }
        }
    }

    @Test func `A note is kept for two periods at least`() throws {
        #expect(try OnceSchedule(every: .seconds(60), from: UnixTime(microseconds: 5)).noteLifetime >= .seconds(120))
        #expect(try OnceSchedule(named: "2026").noteLifetime >= .seconds(2 * 365 * 86_400))
    }

    private static func run(_ slot: OnceSlot, began: Int64 = 7) -> OnceRun {
        OnceRun(slot: slot, began: UnixTime(microseconds: began), holder: Holder(host: "web-3", processID: 8_123))
    }

    private static func note(_ run: OnceRun, at time: Int64) -> LockNote {
        LockNote(bytes: OnceNote(run, after: nil).bytes, storeTime: UnixTime(microseconds: time))
    }

    @Test(
        arguments: [
            (.period(UnixTime(microseconds: 0)), false), (.period(UnixTime(microseconds: 60_000_000)), true),
            // The clock was set back, or the periods were shorter.
            (.period(UnixTime(microseconds: 90_000_000)), true), (.named("60000000"), false),
        ] as [(OnceSlot, Bool)]
    )
    func `A period is done if the last run was in it, or in a later one`(_ last: OnceSlot, _ isDone: Bool) throws {
        let schedule = try OnceSchedule(every: .seconds(60), from: UnixTime(microseconds: 0))
        let run = Self.run(last)
        let decision = schedule.decide(Self.note(run, at: 61_000_000), .atMostOnce)
        #expect(decision == (isDone ? .marked(run) : .due(.period(UnixTime(microseconds: 60_000_000)))))
    }

    /// A clock that is set back by hours, or had the wrong time zone, is no reason to do anything twice.
    @Test func `A run more than a day ahead says nothing about the periods before it`() throws {
        let schedule = try OnceSchedule(every: .seconds(3_600))
        for (lead, isFar) in [(Self.day, false), (Self.day + 1, true)] {
            let run = Self.run(schedule.slot(at: UnixTime(microseconds: 5 + lead)), began: 5 + lead)
            #expect(
                schedule.decide(Self.note(run, at: 5), .atMostOnce) == (isFar ? .unclear(.ahead(run)) : .marked(run))
            )
            // Nor does a later note.
            let next = OnceNote(Self.run(.named("a"), began: 5), after: OnceNote(run, after: nil))
            #expect((next.earlierRun(in: run.slot) == nil) == isFar)
        }
        let named = Self.run(.named("a"), began: 9 * Self.day)
        #expect(try OnceSchedule(named: "a").decide(Self.note(named, at: 5), .atMostOnce) == .marked(named))
    }

    /// Its slot is that of the day before, since the version before knows no early start.
    @Test func `A run that began a moment early counts for the period after it, whatever version began it`() throws {
        let schedule = try OnceSchedule(every: .seconds(86_400))
        let run = Self.run(.period(UnixTime(microseconds: 0)), began: Self.day - 1)
        #expect(schedule.decide(Self.note(run, at: Self.day + 1), .atMostOnce) == .marked(run))
    }

    @Test(arguments: [1, 3_600, 86_400, 40_000])
    func `A run counts for a period of another length, too`(_ seconds: Int) throws {
        let (length, now) = (Duration.seconds(seconds), UnixTime(microseconds: 100_000_000_000))
        let schedule = try OnceSchedule(every: length, from: UnixTime(microseconds: 0))
        let before = try OnceSchedule(every: .seconds(7_200), from: UnixTime(microseconds: 0))
        let run = OnceRun(slot: before.slot(at: now), began: now, holder: Holder())
        #expect(schedule.decide(Self.note(run, at: now.microseconds), .atMostOnce) == .marked(run))
        let later = UnixTime(microseconds: now.microseconds + Int64(seconds) * 1_000_000)
        guard case .due = schedule.decide(Self.note(run, at: later.microseconds), .atMostOnce) else {
            Issue.record("the next period has had no run")
            return
        }
    }

    @Test(
        arguments: [
            (.named("caf\u{E9}"), true), (.named("cafe\u{301}"), false), (.named("cafe"), false),
            (.period(UnixTime(microseconds: 0)), false),
        ] as [(OnceSlot, Bool)]
    )
    func `A named slot is done if the last run has the same name, byte by byte`(_ last: OnceSlot, _ isDone: Bool) throws
    {
        let schedule = try OnceSchedule(named: "caf\u{E9}")
        let decision = schedule.decide(Self.note(Self.run(last), at: 0), .atMostOnce)
        if case .marked = decision { #expect(isDone) } else { #expect(!isDone) }
    }

    @Test(
        arguments: [
            "?", "dlock-once 2\nslot a\nbegan 7", "dlock-once 1", "dlock-once 1\nslot a", "dlock-once 1\nbegan 7",
            "dlock-once 1\nslot a\nbegan x", "\ndlock-once", "dlock-once 10\nslot a\nbegan 7",
        ]
    )
    func `Any other note leaves open whether the period had its run`(_ text: String) throws {
        let schedule = try OnceSchedule(named: "a")
        let note = LockNote(bytes: Array(text.utf8), storeTime: UnixTime(microseconds: 0))
        let isNewer = ["dlock-once 2", "dlock-once 10"].contains { text.hasPrefix($0) }
        #expect(schedule.decide(note, .atMostOnce) == .unclear(isNewer ? .newer : .foreign))
        #expect(schedule.decide(LockNote(bytes: [], storeTime: note.storeTime), .atMostOnce) == .due(.named("a")))
        #expect(schedule.decide(LockNote(bytes: [0xFF], storeTime: note.storeTime), .atMostOnce) == .unclear(.foreign))
    }
}
