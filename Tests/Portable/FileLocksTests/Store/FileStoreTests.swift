import DistributedLocks
import DistributedLocksTesting
import SystemCLibrary
import Testing

@testable import TestSupport

@Suite struct FileStoreTests {
    private let room: StoreRoom

    init() throws {
        room = try StoreRoom()
    }

    @Test func `Of requests for a free lock that do not wait, one gets it each time`() async throws {
        let stores = try (0..<6).map { _ in try room.store() }
        for round in 0..<20 {
            let claims = try stores.map { _ in try claim("x") }
            let answers = try await withThrowingTaskGroup(of: Acquisition.self) { group in
                for (store, claim) in zip(stores, claims) { group.addTask { try await store.acquire(claim, .none) } }
                return try await group.reduce(into: []) { $0.append($1) }
            }
            #expect(answers.count { $0.grant != nil } == 1, "round \(round)")
            let refusals = answers.compactMap(\.contention)
            #expect(refusals.allSatisfy { $0.holders.map(\.host) == ["test"] && $0.ahead == 0 })
            for (store, claim) in zip(stores, claims) { _ = try await store.release(claim) }
        }
        for store in stores { await store.close() }
    }

    @Test func `A cancelled wait ends at once, and releasing it takes it out of the queue`() async throws {
        try await room.withStores { a, b in
            let (one, two, three) = (try claim("x"), try claim("x"), try claim("x"))
            _ = try await a.take(one)
            let second = try await b.queue(two)
            let third = try await a.queue(three)
            second.cancel()
            await #expect(throws: CancellationError.self) { try await second.value }
            #expect(try await b.release(two) == .removed)
            _ = try await a.release(one)
            #expect(try await third.value.grant != nil)
        }
    }

    @Test func `A repeated request gets the same answer, in the queue as well as after the grant`() async throws {
        try await room.withStores { a, b in
            let (one, two) = (try claim("x"), try claim("x"))
            let first = try await a.take(one)
            #expect(try await a.take(one).token == first.token)
            let waits = [try await b.queue(two), try await b.queue(two)]
            #expect(try await a.status(of: one.name).waiters.count == 1)
            _ = try await a.release(one)
            let grants = [try await waits[0].value.grant, try await waits[1].value.grant].compactMap(\.self)
            #expect(grants.count == 2 && grants[0].token == grants[1].token)
            #expect(grants[0].lossSignal === grants[1].lossSignal)
        }
    }

    @Test func `Exactly the names in use are listed, in order`() async throws {
        try await room.withStores { a, b in
            let long = String(repeating: "Ü", count: 512)
            for name in ["b", "A", "../x", long, "🔒"] { _ = try await a.take(try claim(name)) }
            let idle = try claim("idle")
            _ = try await b.take(idle)
            _ = try await b.release(idle)
            Files.write(Array("hello".utf8), to: room.path + "/locks/foreign.lock")
            Files.write([], to: room.path + "/locks/empty.lock")
            Files.write([], to: room.path + "/locks/note.txt")
            #expect(try await b.list().map(\.name.text) == ["../x", "A", "b", long, "🔒"])
        }
    }

    @Test func `Closing ends waits, hands held locks on, and leaves no session behind`() async throws {
        let (a, b) = (try room.store(), try room.store())
        let (one, two, three) = (try claim("x"), try claim("x"), try claim("y"))
        let lost = try await a.take(one).losses()
        _ = try await b.take(three)
        let waiter = try await b.queue(two)
        let ended = try await a.queue(try claim("y"))
        await a.close()
        await a.close()
        #expect(try await waiter.value.grant != nil)
        #expect(lost.all == [.closed])
        await #expect(throws: LockError.closed(store: a.label)) { try await ended.value }
        await #expect(throws: LockError.closed(store: a.label)) { try await a.acquire(one) }
        #expect(try await a.release(one) == .notFound)
        #expect(try await b.status(of: three.name).waiters.isEmpty)
        await b.close()
        #expect(Files.entries(room.path + "/sessions").isEmpty)
    }

    @Test func `A waiter for a lock of its own store ends with the closing, and is not granted`() async throws {
        let store = try room.store()
        let lost = try await store.take(try claim("x")).losses()
        let waits = [try await store.queue(try claim("x")), try await store.queue(try claim("x", .shared))]
        await store.close()
        for wait in waits { await #expect(throws: LockError.closed(store: store.label)) { try await wait.value } }
        #expect(lost.count == 1)
    }

    @Test func `Closing hands held locks on even if a forked process has the session's files open`() async throws {
        let (a, b) = (
            try room.store { $0.tickInterval = .seconds(3_600) }, try room.store { $0.tickInterval = .seconds(3_600) }
        )
        _ = try await a.take(try claim("x"))
        let pipe = try #require(Files.entries(room.path + "/sessions").first { $0.hasSuffix(".wake") })
        let waiter = try await b.queue(try claim("x"))
        // As long as it is open for writing, the kernel does not report the session's end.
        let duplicate = open("\(room.path)/sessions/\(pipe)", O_RDWR | O_NONBLOCK | O_CLOEXEC)
        defer { closeFile(duplicate) }
        // Past the waiter's second look at a session that it has just begun to watch.
        try await Task.sleep(for: .milliseconds(50))
        await a.close()
        #expect(try await waiter.value.grant != nil)
        await b.close()
    }

    @Test func `A dropped store leaves no files behind`() async throws {
        let b = try room.store()
        let waiter: Task<Acquisition, any Error>
        do {
            let a = try room.store()
            _ = try await a.take(try claim("x"))
            waiter = try await b.queue(try claim("x"))
        }
        #expect(try await waiter.value.grant != nil)
        await b.close()
        #expect(Files.entries(room.path + "/sessions").isEmpty)
    }

    @Test func `A store can be made and closed without being used`() async throws {
        let store = try room.store()
        #expect(try await store.release(try claim("x")) == .notFound)
        await store.close()
        await #expect(throws: LockError.closed(store: store.label)) { try await store.acquire(try claim("x")) }
        #expect(room.directory.entries().isEmpty)
    }

    @Test func `Two long names that would share a file are noticed`() async throws {
        let store = try room.store()
        let (one, two) = (try claim(String(repeating: "a", count: 400)), try claim(String(repeating: "a", count: 401)))
        _ = try await store.take(one)
        let bytes = Files.contents(room.path + "/locks/" + LockFileName.encode(one.name))
        Files.write(bytes, to: room.path + "/locks/" + LockFileName.encode(two.name))
        await #expect(throws: LockError.self) { try await store.acquire(two) }
        await store.close()
    }

    @Test func `Labels and hosts that are too long are refused`() async throws {
        let store = try room.store()
        let holder = Holder(label: String(repeating: "l", count: 257))
        let request = LockRequest(claim: try claim("x"), holder: holder, ttl: .seconds(1), waitLimit: .none)
        await #expect(throws: LockError.self) { try await store.acquire(request) }
        await store.close()
    }
}

/// `close(2)`, which the method of that name hides.
private func closeFile(_ file: Int32) {
    close(file)
}
