import DistributedLocksTesting
import Testing

@testable import DistributedLocks
@testable import TestSupport

/// The file store converts lock files of the format `dlockfs1`, and fencing tokens keep rising. It refuses such a file
/// while one of its processes lives. The file has two slots of 4,096 bytes, written in turn.
///
/// The tests open a copy of the files that commit 90e4bb1 wrote: `idle` was held and released; `held` had a holder and
/// two waiters when their processes were killed. `revive()` makes those processes look alive until `end()`.
/// `storeInThePast()` has a wall clock in 1970, so that higher tokens can only come from the files.
@Suite struct FormerFormatTests {
    private let folder: StoredFolder

    init() throws {
        folder = try StoredFolder(of: "90e4bb1")
    }

    @Test(arguments: [("idle", UInt64(1_797_971_137_466_615)), ("held", 1_797_971_137_470_350)])
    func `Tokens grow on although the clock was set back, and the name of a killed holder is free`(
        _ name: String,
        _ last: UInt64
    ) async throws {
        let store = try folder.storeInThePast()
        let first = try claim(name)
        #expect(try await store.take(first, .none).token.rawValue > last)
        _ = try await store.release(first)
        await store.close()
        // The file is removed now.
        let later = try folder.storeInThePast()
        #expect(try await later.take(try claim(name), .none).token.rawValue > last + 1)
        await later.close()
    }

    @Test func `A slot of a lock file with one flipped bit is ignored, and the other slot is used`() throws {
        let bytes = Files.contents(folder.room.path + "/locks/held.lock")
        let slots = [Array(bytes.prefix(4_096)), Array(bytes.suffix(4_096))]
        #expect(FormerLockFile(slots: slots)?.participants.count == 3)
        // The header has 32 bytes, and gives the length of the record at offset 16.
        let length = 32 + Int(slots[0][16])
        for index in 0..<length {
            var damaged = slots[0]
            damaged[index] ^= 1 << (index % 8)
            #expect(FormerLockFile(slots: [damaged, slots[1]])?.participants.count == 2)
            #expect(FormerLockFile(slots: [damaged]) == nil)
        }
        #expect(FormerLockFile(slots: [Array(slots[0].prefix(length - 1))]) == nil)
    }

    @Test func `Files whose processes are dead are swept, and their tokens are kept`() async throws {
        // By this store's clock, all files are old enough to be swept (deleted as unused).
        let store = try folder.storeInThePast()
        _ = try await store.take(try claim("other"))
        try await waitUntil("swept") {
            Files.entries(folder.room.path + "/locks") == ["other.lock"]
        }
        #expect(try await store.take(try claim("idle")).token.rawValue == 1_797_971_137_470_351)
        await store.close()
    }

    @Test func `A lock is refused while an older process uses it, and converted afterwards`() async throws {
        let sessions = folder.revive()
        let path = folder.room.path + "/locks/held.lock"
        let before = Files.contents(path)
        let store = try folder.room.store()
        let name = try LockName("held")
        let calls: [() async throws -> Void] = [
            { _ = try await store.acquire(try claim("held"), .none) },
            { _ = try await store.acquire(try claim("held"), .unlimited) },
            { _ = try await store.status(of: name) },
            { _ = try await store.list() },
            { _ = try await store.forceRelease(name, from: .any) },
        ]
        for call in calls {
            let error = await #expect(throws: LockError.self) { try await call() }
            #expect(error?.description.contains("held.lock is in use by process 12986 of an older dlock") == true)
        }
        #expect(Files.contents(path) == before)
        _ = try await store.take(try claim("idle"), .none)

        sessions.end()
        _ = try await store.take(try claim("held"), .none)
        #expect(try await store.list().map(\.name.text) == ["held", "idle"])
        await store.close()
    }
}
