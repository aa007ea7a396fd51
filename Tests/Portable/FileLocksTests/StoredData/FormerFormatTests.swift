import DistributedLocksTesting
import Testing

@testable import DistributedLocks
@testable import TestSupport

/// The file store must respect lock files in its former format, which earlier versions still write: their living
/// holders keep the lock, and fencing tokens keep rising. Such a file has two slots of 4,096 bytes, written in turn.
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
        #expect(FormerLockFile(slots: slots)?.waiters.count == 2)
        // The header has 32 bytes, and gives the length of the record at offset 16.
        let length = 32 + Int(slots[0][16])
        for index in 0..<length {
            var damaged = slots[0]
            damaged[index] ^= 1 << (index % 8)
            #expect(FormerLockFile(slots: [damaged, slots[1]])?.waiters.count == 1)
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

    @Test func `Living holders and waiters are seen, and a name that they use is busy`() async throws {
        let sessions = folder.revive()
        let store = try folder.room.store()
        let status = try await store.status(of: try LockName("held"))
        #expect(status.holders.map(\.token?.rawValue) == [1_797_971_137_470_350])
        #expect(status.holders.map(\.holder) == [Holder(host: "probe", processID: 12_986)])
        #expect(status.waiters.map(\.mode) == [.shared, .permit(of: 3)])
        #expect(try await store.list() == [status])
        for waitLimit in [WaitLimit.none, .until(store.clock.now.advanced(by: .milliseconds(80)))] {
            let contention = try await store.acquire(try claim("held"), waitLimit).contention
            #expect(contention == Contention(holders: status.holders.map(\.holder), ahead: 2))
        }
        let error = await #expect(throws: LockError.self) {
            try await store.forceRelease(status.name, from: .any)
        }
        #expect(error?.description.contains("end them (held by probe (pid 12986))") == true)
        _ = try await store.take(try claim("idle"), .none)
        sessions.end()
        await store.close()
    }

    @Test func `A waiter gets the holders of the earlier version, and the lock when their processes have ended`()
        async throws
    {
        let sessions = folder.revive()
        let store = try folder.room.store()
        let reported = Recorder<Contention>()
        let waiters = try (0..<3).map { _ in
            let request = LockRequest(
                claim: try claim("held"),
                holder: Holder(label: "new"),
                ttl: .seconds(30),
                waitLimit: .unlimited,
                onQueued: { reported.add($0) }
            )
            return Task {
                guard case .granted(let grant) = try await store.acquire(request) else { return false }
                return try await store.release(grant.claim) == .removed
            }
        }
        try await waitUntil("all get the report") { reported.all.count == 3 }
        #expect(reported.all.allSatisfy { $0.holders.map(\.processID) == [12_986] })
        let cancelled = Task { try await store.acquire(try claim("held")) }
        cancelled.cancel()
        await #expect(throws: CancellationError.self) { try await cancelled.value }
        sessions.end()
        for waiter in waiters { #expect(try await waiter.value) }
        await store.close()
    }
}
