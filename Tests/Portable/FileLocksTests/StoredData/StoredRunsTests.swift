import DistributedLocks
import Testing

@testable import TestSupport

/// The slots that earlier versions have marked in a folder; see ``StoredFolderTests``.
@Suite struct StoredRunsTests {
    @Test func `A slot that an earlier version has marked has had its run, also when others have followed`()
        async throws
    {
        let folder = try StoredFolder(of: "712338d")
        try folder.room.markAsSwept(at: UnixTime(microseconds: 5))
        let service = LockService(try folder.storeInThePast())
        let lock = try service.lock("monthly")
        #expect(try await lock.lastRun()?.slot == .named("2026-12"))
        var runs: [String] = []
        for slot in ["2026-12", "2027-01", "2026-12", "2027-01"] {
            if case .ran = try await lock.once(in: slot, { _ in }) { runs.append(slot) }
        }
        #expect(runs == ["2027-01"])
        await service.close()
    }

    @Test func `The outcome and the earlier slots that 30a6b18 has noted are remembered`() async throws {
        let folder = try StoredFolder(of: "30a6b18")
        let later = WallClock { UnixTime(microseconds: 1_798_329_270_722_832 + 600_000_000) }
        try folder.room.markAsSwept(at: later.now)
        let service = LockService(try folder.room.store(wallClock: later))
        let lock = try service.lock("monthly")
        let run = try #require(try await lock.lastRun())
        #expect(run.slot == .named("2026-12") && run.holder.label == "invoices" && !run.isUnderWay)
        #expect(run.end == OnceRun.End(time: UnixTime(microseconds: 1_798_329_270_694_754), code: 3))
        let daily = try #require(try await service.lock("daily").lastRun())
        #expect(daily.slot == .period(UnixTime(microseconds: 1_798_243_200_000_000)) && daily.end?.code == 0)
        var runs: [String] = []
        for slot in ["2026-10", "2026-11", "2027-01"] {
            if case .ran = try await lock.once(in: slot, { _ in }) { runs.append(slot) }
        }
        #expect(runs == ["2027-01"])
        await #expect(throws: JobFailedError.self) { try await lock.once(in: "2026-12") { _ in } }
        await service.close()
    }
}
