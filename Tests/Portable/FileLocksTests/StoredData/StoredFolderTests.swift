import Foundation
import Testing

@testable import DistributedLocks
@testable import TestSupport

/// Opens a copy of the file store's folder that commit 712338d wrote, see `Tests/StoredData/make_files.py`. The formats
/// are the same since: a test that fails here means that folders of users no longer open.
///
/// The folder's processes were killed; `revive()` makes them look alive until `end()`. `storeInThePast()` has a wall
/// clock in 1970, so that higher fencing tokens can only come from the files. The lock `kept` is held without a
/// process, until a stored time.
@Suite struct StoredFolderTests {
    private let folder: StoredFolder

    init() throws {
        folder = try StoredFolder(of: "712338d")
    }

    @Test func `Living holders and waiters are seen as the version that wrote them saw them`() async throws {
        let list = Data(Files.contents(folder.room.path + "/list.json"))
        let expected = try JSONDecoder().decode([ListedStatus].self, from: list)
        #expect(expected.map(\.name) == ["kept", "plain", "ring"] && expected[2].waiters.count == 10)
        let sessions = folder.revive()
        let store = try store(at: try kept, later: .zero)
        let found = try await store.list()
        #expect(found.map(ListedStatus.init) == expected)
        for status in expected { #expect(try await store.acquire(try claim(status.name), .none).grant == nil) }
        sessions.end()
        await store.close()
    }

    /// The last token of each name; that of `removed` is in the file of tokens.
    @Test(arguments: [
        ("plain", UInt64(1_797_971_638_639_061)), ("ring", 1_797_971_638_877_190), ("idle", 1_797_971_638_911_009),
        ("removed", 1_797_971_638_526_928),
    ])
    func `The name of a killed holder is free, and tokens grow on although the clock was set back`(
        _ name: String,
        _ last: UInt64
    ) async throws {
        let store = try folder.storeInThePast()
        #expect(try await store.take(try claim(name), .none).token.rawValue == last + 1)
        await store.close()
    }

    /// These files have no version number, so a later version can only append to them.
    @Test func `What a newer version adds to the files of tokens and sessions is passed over, and kept`() async throws {
        let path = folder.room.path
        let tokens = Files.contents(path + "/tokens")
        Files.write(tokens + [1, 2, 3], to: path + "/tokens")
        for name in Files.entries(path + "/sessions") where name.hasSuffix(".alive") {
            Files.write([1, 2, 3], to: "\(path)/sessions/\(name)")
        }
        let sessions = folder.revive()
        let store = try folder.storeInThePast()
        #expect(try await store.status(of: try LockName("plain")).waiters.count == 2)
        let removed = try claim("removed")
        #expect(try await store.take(removed, .none).token.rawValue == 1_797_971_638_526_929)
        _ = try await store.release(removed)
        await store.close()
        let raised = Files.contents(path + "/tokens")
        #expect(raised.count == 19 && raised.suffix(3) == [1, 2, 3] && raised != tokens + [1, 2, 3])
        sessions.end()
    }

    @Test func `A waiter gets the lock when the processes of the folder end`() async throws {
        let sessions = folder.revive()
        let store = try folder.room.store()
        let waiters = [try await store.queue(try claim("plain")), try await store.queue(try claim("ring"))]
        sessions.end()
        for waiter in waiters { #expect(try await waiter.value.grant != nil) }
        await store.close()
    }

    /// A slot is the period or name for which a job runs once.
    @Test func `Slots that have had their run are remembered`() async throws {
        let day = WallClock { UnixTime(microseconds: 1_797_971_638_527_812 + 3_600_000_000) }
        try folder.room.markAsSwept(at: day.now)
        let locks = LockService(try folder.room.store(wallClock: day))
        guard case .alreadyDone(let run) = try await locks.lock("monthly").once(in: "2026-12", { _ in }),
            case .alreadyDone(let today) = try await locks.lock("daily").once(per: .seconds(86_400), { _ in })
        else {
            Issue.record("it ran twice")
            return
        }
        #expect(run.holder.label == "invoices" && run.began.microseconds == 1_797_971_638_460_116)
        #expect(today.slot == .period(UnixTime(microseconds: 1_797_897_600_000_000)))
        #expect(try await locks.lock("monthly").once(in: "2027-01") { _ in 1 } == .ran(1))
        await locks.close()
    }

    /// The end of the claim that is kept without a process.
    private var kept: KeptUntil {
        get throws {
            let page = QueuePage(bytes: Files.contents(folder.room.path + "/locks/kept.lock"))
            return try #require(page.entry(at: QueuePage.Control.size)?.tag.kept)
        }
    }

    /// A store in the boot in which the folder was written, with its wall clock set back. Its boot clock shows 10 s
    /// before the end of the kept claim, plus `later`.
    private func store(at kept: KeptUntil, later: Duration) throws -> FileStore {
        try folder.room.store(wallClock: WallClock { UnixTime(microseconds: 5) }) { configuration in
            configuration.bootClock = BootClock {
                (kept.boot, kept.uptime - 10_000_000 + later.components.seconds * 1_000_000)
            }
        }
    }

    @Test func `A stored claim without a process expires by the boot clock`() async throws {
        let kept = try kept
        let store = try store(at: kept, later: .zero)
        #expect(try await store.status(of: try LockName("kept")).holders.map(\.remaining) == [.seconds(10)])
        #expect(try await store.acquire(try claim("kept"), .none).grant == nil)
        await store.close()
        let later = try self.store(at: kept, later: .seconds(10))
        #expect(try await later.take(try claim("kept"), .none).token.rawValue == 1_797_971_638_589_041)
        await later.close()
    }

    @Test func `After a restart of the machine a claim without a process lasts as long by the wall clock`() async throws
    {
        let end = try kept.wall.microseconds
        for (time, remaining) in [(end - 10_000_000, [Duration.seconds(10)]), (end, [])] {
            let store = try folder.room.store(wallClock: WallClock { UnixTime(microseconds: time) }) {
                $0.bootClock = BootClock { (1, 5) }
            }
            #expect(try await store.status(of: try LockName("kept")).holders.map(\.remaining) == remaining)
            await store.close()
        }
    }

    @Test(arguments: ["plain", "ring", "kept", "idle"])
    func `A stored queue is written again byte for byte`(_ name: String) throws {
        let bytes = Files.contents("\(folder.room.path)/locks/\(name).lock")
        let first = QueuePage(bytes: Array(bytes.prefix(QueuePage.size)))
        let control = try #require(first.control)
        var written = QueuePage()
        written.write(control)
        #expect(written.bytes[..<QueuePage.Control.size] == first.bytes[..<QueuePage.Control.size])
        var entries = 0
        for start in stride(from: 0, to: bytes.count, by: QueuePage.size) {
            let page = QueuePage(bytes: Array(bytes[start..<start + QueuePage.size]))
            let slots = start == 0 ? QueuePage.slotsOfFirst : QueuePage.slotsOfOthers
            for index in 0..<slots {
                let offset = (start == 0 ? QueuePage.Control.size : 0) + index * QueuePage.slotSize
                guard let entry = page.entry(at: offset) else { continue }
                var copy = QueuePage()
                copy.put(entry, at: offset)
                let length = 112 + (entry.holder.host ?? "").utf8.count + (entry.holder.label ?? "").utf8.count
                #expect(copy.bytes[offset..<offset + length] == page.bytes[offset..<offset + length])
                entries += 1
            }
        }
        #expect(entries >= Int(control.queue.holders + control.queue.waiters))
    }
}
