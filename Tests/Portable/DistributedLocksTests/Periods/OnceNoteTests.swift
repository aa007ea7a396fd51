import Foundation
import Testing

@testable import DistributedLocks

/// The stored text that records the runs of a once-only job, kept in a note (a small text beside the lock). Other
/// programs and other versions of this package read and write it, so its format must not change. A slot is the period
/// or name for which the job runs once. `owner` is set while a run is not known to have ended.
@Suite struct OnceNoteTests {
    private static let holder = Holder(host: "web-3", processID: 8_123, label: "nightly job")
    private static let period = OnceSlot.period(UnixTime(microseconds: 1_795_737_600_000_000))

    private static func run(_ slot: OnceSlot, began: Int64 = 1_795_737_601_250_000) -> OnceRun {
        OnceRun(slot: slot, began: UnixTime(microseconds: began), holder: holder)
    }

    @Test func `A run is written in lines, first without its end, then with it`() {
        var note = OnceNote(Self.run(Self.period), after: nil)
        let text = """
            dlock-once 1
            period 1795737600000000
            began 1795737601250000
            host web-3
            pid 8123
            label nightly job
            """
        #expect(String(decoding: note.bytes, as: UTF8.self) == text)
        #expect(OnceNote(note.bytes) == note)
        #expect("\(note.run)" == "web-3 (pid 8123, nightly job) at 2026-11-27T00:00:01.250Z")
        note.owner = OwnerID(high: 1, low: 2)
        #expect(String(decoding: note.bytes, as: UTF8.self) == text + "\nowner 00000000000000010000000000000002")
        #expect(OnceNote(note.bytes)?.owner == note.owner)
        note.owner = nil
        note.run.end = OnceRun.End(time: UnixTime(microseconds: 1_795_737_661_000_000), code: 3)
        #expect(String(decoding: note.bytes, as: UTF8.self) == text + "\nended 1795737661000000\nexit 3")
        #expect(OnceNote(note.bytes) == note)
    }

    @Test func `A note keeps the slots of earlier runs, the latest first, each once`() throws {
        var note = OnceNote?.none
        for number in 1...20 {
            let run = Self.run(.named("v\(number)"), began: Int64(number) * 1_000_000 + 5)
            // Run 19 keeps its owner, so it must be remembered as not known to have succeeded.
            var next = OnceNote(run, after: note)
            next.owner = number == 19 ? OwnerID(high: 1, low: 2) : nil
            note = OnceNote(next.bytes)
        }
        let last = try #require(note)
        #expect(last.earlier.count == 12)
        #expect(last.earlier.map(\.began.microseconds) == (8...19).reversed().map { $0 * 1_000_000 })
        #expect(last.earlierRun(in: .named("v19"))?.hasSucceeded == false)
        #expect(last.earlierRun(in: .named("v8"))?.began == UnixTime(microseconds: 8_000_000))
        #expect(last.earlierRun(in: .named("v7")) == nil && last.earlierRun(in: .named("v20")) == nil)
        let again = OnceNote(Self.run(.named("v20")), after: last)
        #expect(again.earlier == last.earlier)
        // A run in a later period covers all earlier periods, so those are not listed.
        let first = OnceNote(Self.run(.period(UnixTime(microseconds: 5))), after: nil)
        #expect(OnceNote(Self.run(.period(UnixTime(microseconds: 9))), after: first).earlier.isEmpty)
    }

    /// Earlier slots are stored as digests, which other programs must be able to compute.
    @Test func `The digest of a slot is the lower 48 bits of the FNV-1a hash of its line`() throws {
        let note = OnceNote(Self.run(.named("b")), after: OnceNote(Self.run(.named("a"), began: 7_000_000), after: nil))
        // FNV-1a of "slot a" is 0xaf95ffff58e15406, as another program computes it.
        #expect(String(decoding: note.bytes, as: UTF8.self).hasSuffix("\nearlier ffff58e15406:7"))
    }

    @Test func `Unknown lines of a note are skipped, and missing fields are not written`() {
        let text =
            "dlock-once 1\ncolour  blue\nslot  the 1st: 2026-11 \n\nbegan 7\npid\nearlier x a:b 5 :: 7:9223372036854775807 c:3\n"
        let note = OnceNote(Array(text.utf8))
        #expect(
            note?.run == OnceRun(slot: .named(" the 1st: 2026-11 "), began: UnixTime(microseconds: 7), holder: Holder())
        )
        let bytes = note?.bytes ?? []
        #expect(String(decoding: bytes, as: UTF8.self) == "dlock-once 1\nslot  the 1st: 2026-11 \nbegan 7\nearlier c:3")
    }

    @Test func `The longest texts fit into a note, and stay in their lines`() throws {
        let long = String(repeating: "a\n", count: 1_000)
        let holder = Holder(host: long, processID: .min, label: long)
        let slot = OnceSlot.named(String(repeating: "é", count: 128))
        var note = OnceNote?.none
        for number in 0..<20 {
            let time = UnixTime(microseconds: .min + Int64(number))
            var run = OnceRun(slot: number == 19 ? slot : .named("\(number)"), began: time, holder: holder)
            run.end = OnceRun.End(time: time, code: .min)
            note = OnceNote(run, after: note)
        }
        let bytes = try #require(note).bytes
        #expect(bytes.count <= LockNote.maximumLength)
        let read = try #require(OnceNote(bytes))
        #expect(read.run.slot == slot && read.run.holder.processID == .min && read.earlier.count == 12)
        #expect(read.run.holder.label == String(repeating: "a ", count: 64))
    }

    // MARK: Beside version 712338d

    /// That version reads the slot, the time and the holder in a note. It ignores lines with other words.
    private static func readAsBefore(_ bytes: [UInt8]) -> OnceRun? {
        let known = ["period", "slot", "began", "host", "pid", "label"]
        let lines = String(decoding: bytes, as: UTF8.self).split(separator: "\n")
        guard lines.first == "dlock-once 1" else { return nil }
        let understood = lines.filter { line in known.contains { line.hasPrefix("\($0) ") } }
        return OnceNote(Array(([lines[0]] + understood).joined(separator: "\n").utf8))?.run
    }

    @Test func `The previous version sees the run of a slot, whether it is under way or has ended`() {
        var note = OnceNote(Self.run(.named("v2")), after: OnceNote(Self.run(.named("v1")), after: nil))
        for owner in [OwnerID(high: 1, low: 2), nil] {
            note.owner = owner
            note.run.end = owner == nil ? OnceRun.End(time: UnixTime(microseconds: 9), code: 0) : nil
            #expect(Self.readAsBefore(note.bytes) == Self.run(.named("v2")))
        }
    }

    @Test func `A slot that the previous version has marked counts as run, without a known end`() throws {
        let tests = URL(fileURLWithPath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        let folder = tests.appendingPathComponent("../../StoredData/712338d/files/locks")
        let table: [(String, OnceSchedule, OnceSlot)] = [
            (
                "daily", try OnceSchedule(every: .seconds(86_400)),
                .period(UnixTime(microseconds: 1_797_897_600_000_000))
            ),
            ("monthly", try OnceSchedule(named: "2026-12"), .named("2026-12")),
        ]
        for (name, schedule, slot) in table {
            let bytes = try [UInt8](Data(contentsOf: folder.appendingPathComponent("\(name).note")))
            let run = try #require(OnceNote(bytes)?.run)
            #expect(run.slot == slot && run.holder.host == "vm" && run.end == nil && run.hasSucceeded)
            #expect(schedule.decide(LockNote(bytes: bytes, storeTime: run.began), .atMostOnce) == .marked(run))
            // The note of the next run still lists that slot.
            let next = OnceNote(Self.run(.named("other"), began: run.began.microseconds), after: OnceNote(bytes))
            #expect(next.earlierRun(in: slot)?.hasSucceeded == true)
        }
    }
}
