import DistributedLocks
import DistributedLocksTesting
import NIOCore
import NetworkSupport
import TestSupport
import Testing

@testable import PostgresLocks
@testable import ServerSupport

/// How many round trips the PostgreSQL client needs, and from when its timeouts count. The client sends queued requests
/// together, as one batch.
///
/// A proxy holds replies back, and the client's clock moves only then, so the tests decide how long a round trip seems
/// to take. The request timeout is 60 s.
@Suite struct RoundTripTests {
    private typealias Proxy = FaultProxy<ProxiedPostgres>

    private let clock = ManualClock()
    private let schema: TestSchema

    init() async throws { schema = try await TestSchema.new() }

    private func withStore(_ body: (PostgresStore, Proxy) async throws -> Void) async throws {
        try await Proxy.with(schema.server) { proxy in
            let url = schema.url(at: proxy.address, "timeout=60s", "connect-timeout=60s", "restart-grace=1h")
            let store = try PostgresStore(PostgresConfiguration(url: url), clock: clock.leaseClock)
            try await closing(LockService(store)) { _ in try await body(store, proxy) }
        }
    }

    /// Queues requests before the event loop can send any.
    private func send(_ requests: [Request], with client: PostgresClient) async throws -> [Call] {
        let session = try await client.connect(.unlimited)
        let loop = session.procedure.server.connection.bound.eventLoop
        return try await loop.submit { requests.map { client.call($0, on: session) } }.get()
    }

    @Test func `The schema is checked without waiting for the answer to LISTEN`() async throws {
        try await schema.install()
        try await withStore { store, proxy in
            let listen = proxy.when(.holdReply) { $0.text.contains("LISTEN") }
            async let list = store.list()
            try await listen.happened()
            try await waitUntil("the check") { proxy.requests.contains { $0.text.contains("oldest_client") } }
            listen.letGo()
            #expect(try await list.isEmpty)
        }
    }

    @Test func `Statuses share a batch`() async throws {
        try await schema.install()
        try await withStore { store, proxy in
            let requests = try (0..<20).map { Request(.status, try LockName("a\($0)")).postponable() }
            for call in try await send(requests, with: store.client) { try await call.reply() }
            #expect(proxy.requests.count { $0.has("status") } == 1)
        }
    }

    /// With 130 readers that have long labels, only one status fits into an answer. The server postpones the other.
    @Test func `A status that does not fit into its batch is repeated alone`() async throws {
        try await schema.install()
        try await schema.sql(
            """
            SELECT dlock.step(jsonb_build_array(jsonb_build_object('op', 'acquire', 'name', 'a', 'mode', -1,
                       'owner', gen_random_uuid(), 'ms', 3600000, 'label', repeat('x', 1000))), 1, 0, NULL)
              FROM generate_series(1, 130)
            """
        )
        try await withStore { store, proxy in
            try await connectSlowly(store, proxy)
            let name = try LockName("a")
            // Makes the next batch wait for both calls.
            store.client.session?.expect(2, afterTrip: .seconds(1))
            async let first = store.status(of: name)
            async let second = store.status(of: name)
            #expect(try await [first, second].map(\.holders.count) == [130, 130])
            #expect(proxy.replies.count { $0.text.contains("postponed") } == 1)
            #expect(proxy.requests.count { $0.has("status") } == 2)
        }
    }

    /// After a slow round trip with two calls, the client expects two more. So the first of them waits for the second,
    /// and four calls need two batches.
    @Test func `Tasks that one answer wakes share the next batch to a distant server`() async throws {
        try await schema.install()
        try await withStore { store, proxy in
            try await connectSlowly(store, proxy)
            let note = Request(.note, try LockName("a"))
            let slow = proxy.when(.holdReply) { $0.has("note") }
            let calls = try await send([note, note], with: store.client)
            try await pass(.seconds(1), during: slow)
            for call in calls { try await call.reply() }
            let first = try await send([note], with: store.client)
            let second = try await send([note], with: store.client)
            for call in first + second { try await call.reply() }
            #expect(proxy.requests.count { $0.has("note") } == 2)
        }
    }

    /// The former holder asks again before the new one releases. Alone, its request would hold up that release.
    @Test func `After a hand-over, the next acquire and the next release share a batch`() async throws {
        try await schema.install()
        try await withStore { store, proxy in
            let lock = try LockService(store).lock("a", options: LockOptions(ttl: .seconds(3_600)))
            let first = try await lock.acquire()
            let second = try await lock.queue()
            let handOver = proxy.when(.holdReply) { $0.has("release") }
            async let released = first.release()
            try await pass(.milliseconds(5), during: handOver)
            let holder = try await second.value
            #expect(await released == .released)

            proxy.forget()
            let calls = try #require(store.client.session?.completedCalls)
            let third = Task { try await lock.acquire() }
            try await waitUntil("the queued acquire") { store.client.session?.completedCalls != calls }
            await holder.release()
            let last = try await third.value
            #expect(proxy.requests.count { $0.has("acquire") && $0.has("release") } == 1)
            await last.release()
        }
    }

    private final class Turn: RequestTurn {
        func beginAttempt(on connection: Int) {}
        func link(_ owner: OwnerID) -> OwnerID? { nil }
        func attemptFailed() {}
    }

    /// Otherwise it would reach the server before the retry of the failed one.
    @Test func `A queued request of a run is taken back when an earlier one fails`() async throws {
        try await schema.install()
        try await withStore { store, proxy in
            let session = try await store.client.connect(.unlimited)
            let held = proxy.when(.holdReply) { $0.has("note") }
            func send(_ name: String) throws -> Call {
                let request = Request(.note, try LockName(name))
                let call = Call(request, until: store.client.fixedDeadline, silenceLimit: .seconds(600), turn: Turn())
                session.send(call)
                return call
            }
            let first = try send("a")
            try await held.happened()
            clock.jump(by: .seconds(30))
            let second = try send("a")
            let unrelated = try send("b")
            clock.jump(by: .seconds(30))
            await #expect(throws: RequestFailure.overdue) { try await first.reply() }
            try await waitUntil("the end of the queued call") { second.isDone }
            await #expect(throws: RequestFailure.notSent("an earlier request for the lock has failed")) {
                try await second.reply()
            }
            held.letGo()
            try await unrelated.reply()
        }
    }

    /// The request ahead is answered at 40 s. So at 80 s only the call with a fixed deadline is overdue, and the one
    /// with a moving deadline follows at 100 s.
    @Test func `A timeout counts from the last answer to a request ahead`() async throws {
        try await schema.install()
        try await withStore { store, proxy in
            let session = try await store.client.connect(.unlimited)
            let ahead = proxy.when(.holdReply) { $0.has("list") }
            let own = proxy.when(.holdReply) { $0.has("note") }
            let note = Request(.note, try LockName("a"))
            let deadline = CallDeadline.moving(store.client.fixedDeadline.earliest, timeout: .seconds(60), latest: nil)
            let moving = Call(note, until: deadline, silenceLimit: .seconds(600))
            _ = store.client.call(Request(.list), on: session)
            session.send(moving)
            let fixed = store.client.call(note, on: session)
            try await pass(.seconds(40), during: ahead)
            try await own.happened()
            clock.jump(by: .seconds(40))
            await #expect(throws: RequestFailure.overdue) { try await fixed.reply() }
            #expect(!moving.isDone)
            clock.jump(by: .seconds(20))
            await #expect(throws: RequestFailure.overdue) { try await moving.reply() }
        }
    }

    /// The installation takes 80 s and succeeds, while an ordinary request times out.
    @Test func `The installation of the schema has a longer timeout than other requests`() async throws {
        try await withStore { store, proxy in
            let session = try await store.client.connect(.unlimited)
            let search = proxy.when(.holdReply) { $0.text.contains("has-subscriptions") }
            let installation = proxy.when(.holdReply) { $0.text.contains("CREATE TABLE") }
            let lock = try LockService(store).lock("a", options: LockOptions(ttl: .seconds(3_600)))
            async let lease = lock.tryAcquire()
            try await search.happened()
            let fixed = store.client.call(Request(.list), on: session)
            try await pass(.seconds(40), during: search)
            try await installation.happened()
            clock.jump(by: .seconds(40))
            await #expect(throws: RequestFailure.overdue) { try await fixed.reply() }
            installation.letGo()
            let granted = try await lease
            await (try #require(granted)).release()
        }
    }

    /// Connects with a round trip of 1 s, so that the client takes the server for a distant one.
    private func connectSlowly(_ store: PostgresStore, _ proxy: Proxy) async throws {
        let listen = proxy.when(.holdReply) { $0.text.contains("LISTEN") }
        async let session = store.client.connect(.unlimited)
        try await pass(.seconds(1), during: listen)
        _ = try await session
    }

    /// Waits until the rule holds a reply, advances the clock, and lets the reply through.
    private func pass(_ time: Duration, during rule: ProxyRule<ProxiedPostgres>) async throws {
        try await rule.happened()
        clock.jump(by: time)
        rule.letGo()
    }
}
