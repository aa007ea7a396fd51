import ServerSupport
import SystemCLibrary
import Testing

@testable import DistributedLocks
@testable import TestSupport

@Suite struct FileStoreUpkeepTests {
    private let room: StoreRoom

    init() throws {
        room = try StoreRoom()
    }

    private var lockFiles: [String] { Files.entries(room.path + "/locks") }

    private func modified(_ name: String) -> Int {
        var info = stat()
        return stat(room.path + "/" + name, &info) == 0 ? info.st_mtim.tv_sec : 0
    }

    /// Makes a file look as if it had been changed two hours ago.
    private func age(_ name: String) {
        let past = timespec(tv_sec: time(nil) - 7_200, tv_nsec: 0)
        utimensat(AT_FDCWD, room.path + "/" + name, [past, past], 0)
    }

    @Test func `Closing removes idle lock files, and tokens grow on in new ones`() async throws {
        let (a, b) = (try room.store(), try room.store(wallClock: WallClock { UnixTime(microseconds: 7) }))
        let (idle, busy) = (try claim("idle"), try claim("busy"))
        let token = try await a.take(idle).token
        _ = try await a.release(idle)
        _ = try await b.take(busy)
        #expect(try await a.acquire(try claim("busy"), .none).grant == nil)
        await a.close()
        #expect(lockFiles == ["busy.lock"])
        let again = try claim("idle")
        #expect(try await b.take(again).token.rawValue == token.rawValue + 1)
        await b.close()
        #expect(lockFiles.isEmpty)
    }

    @Test func `Only some files are kept open, however many names are used`() async throws {
        let store = try room.store { $0.openFileLimit = 4 }
        let held = try claim("held")
        _ = try await store.take(held)
        for number in 0..<100 {
            let claim = try claim("name \(number)")
            _ = try await store.take(claim)
            _ = try await store.release(claim)
        }
        #expect(lockFiles.count <= 6 && lockFiles.contains("held.lock"))
        await store.close()
    }

    @Test func `An unused lock file is removed, and made anew on its next use`() async throws {
        let store = try room.store { $0.retirementInterval = .milliseconds(20) }
        let (held, used) = (try claim("held"), try claim("used"))
        _ = try await store.take(held)
        let token = try await store.take(used).token
        _ = try await store.release(used)
        try await waitUntil("gone") { lockFiles == ["held.lock"] }
        #expect(try await store.take(try claim("used")).token > token)
        #expect(try await store.acquire(try claim("held"), .none).grant == nil)
        await store.close()
    }

    @Test func `An idle lock file is one page`() async throws {
        let store = try room.store()
        let claims = try (0..<40).map { _ in try claim("x") }
        _ = try await store.take(claims[0])
        let waits = claims.dropFirst().map { claim in Task { try await store.acquire(claim) } }
        try await waitUntil("queued") { try await store.status(of: claims[0].name).waiters.count == 39 }
        var info = stat()
        #expect(stat(room.path + "/locks/x.lock", &info) == 0 && info.st_size > 4_096 && info.st_size < 131_072)
        for claim in claims { _ = try await store.release(claim) }
        for wait in waits { _ = try? await wait.value }
        #expect(stat(room.path + "/locks/x.lock", &info) == 0 && info.st_size == 4_096)
        await store.close()
    }

    @Test func `Files of killed processes are removed within the hour`() async throws {
        let probe = try PeerProcess(room)
        try await probe.acquire("k", "x")
        let token = try await probe.granted("k")
        try await probe.kill()
        let soon = try room.store()
        _ = try await soon.take(try claim("y"))
        try await waitUntil("stamped") { modified("swept") > 0 }
        await soon.close()
        #expect(lockFiles == ["x.lock"], "too young to go")
        age("locks/x.lock")
        Files.write([1], to: room.path + "/locks/x.note.0123.draft")
        age("locks/x.note.0123.draft")
        let early = try room.store()
        _ = try await early.take(try claim("y"))
        await early.close()
        #expect(lockFiles == ["x.lock", "x.note.0123.draft"], "swept not long ago")
        age("swept")
        let store = try room.store()
        _ = try await store.take(try claim("y"))
        try await waitUntil("swept") { lockFiles == ["y.lock"] }
        #expect(Files.entries(room.path + "/sessions").count == 2)
        #expect(try await store.take(try claim("x")).token.rawValue > token)
        await store.close()
    }

    @Test func `Files of live sessions are touched, so that cleaners leave them alone`() async throws {
        let store = try room.store { $0.touchInterval = .milliseconds(20) }
        _ = try await store.take(try claim("x"))
        let files = ["locks/x.lock"] + Files.entries(room.path + "/sessions").map { "sessions/\($0)" }
        #expect(files.count == 3)
        for file in files { age(file) }
        let now = time(nil)
        try await waitUntil("touched") { files.allSatisfy { modified($0) >= now - 60 } }
        await store.close()
    }

    @Test func `Only the holder touches the lock file, or the waiters of a lock that is kept without a process`()
        async throws
    {
        let holder = try room.store { $0.touchInterval = .seconds(3_600) }
        let waiter = try room.store { $0.touchInterval = .milliseconds(20) }
        let (held, kept) = (try claim("held"), try claim("kept"))
        _ = try await holder.take(held)
        _ = try await holder.take(kept)
        #expect(try await holder.release(kept, after: .seconds(3_600)) == .removed)
        let (first, second) = (try claim("held"), try claim("kept"))
        let waits = [try await waiter.queue(first), try await waiter.queue(second)]
        for file in ["locks/held.lock", "locks/kept.lock"] { age(file) }
        let now = time(nil)
        try await waitUntil("touched") { modified("locks/kept.lock") >= now - 60 }
        #expect(modified("locks/held.lock") < now - 3_600)
        _ = try await holder.release(held)
        _ = try await waits[0].value
        age("locks/held.lock")
        try await waitUntil("touched by the new holder") { modified("locks/held.lock") >= now - 60 }
        _ = try await waiter.release(second)
        _ = try? await waits[1].value
        await waiter.close()
        await holder.close()
    }

    #if os(Linux)
        @Test func `A touch wakes no process that has the kernel watch the file for its removal`() async throws {
            let store = try room.store { $0.touchInterval = .milliseconds(20) }
            _ = try await store.take(try claim("x"))
            age("locks/x.lock")
            let queue = inotify_init1(Int32(IN_NONBLOCK) | Int32(IN_CLOEXEC))
            guard queue >= 0 else { try skipTest("the system watches no more files for this user") }
            defer { close(queue) }
            // As processes of earlier versions do, too.
            let events = UInt32(IN_DELETE_SELF | IN_MOVE_SELF | IN_ATTRIB)
            #expect(inotify_add_watch(queue, room.path + "/locks/x.lock", events) >= 0)
            let now = time(nil)
            try await waitUntil("touched") { modified("locks/x.lock") >= now - 60 }
            var bytes = [UInt8](repeating: 0, count: 4_096)
            #expect(read(queue, &bytes, bytes.count) == -1 && errno == EAGAIN)
            await store.close()
        }
    #endif

    @Test func `A waiter whose file is in its place does not read it when another program has touched it`() async throws
    {
        try await room.withStores { holder, waiter in
            _ = try await holder.take(try claim("x"))
            let claim = try claim("x")
            let wait = try await waiter.queue(claim)
            let session = try waiter.session()
            _ = session.registry.takeDirty()
            session.checkPlace(of: claim.name)
            #expect(session.registry.takeDirty().names.isEmpty)
            unlink(room.path + "/locks/x.lock")
            session.checkPlace(of: claim.name)
            session.wakeThread()
            #expect(try await wait.value.grant != nil, "the new file is free")
        }
    }
}
