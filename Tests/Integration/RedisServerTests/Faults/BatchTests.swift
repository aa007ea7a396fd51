import DistributedLocks
import Testing

@testable import RedisFake
@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// Requests that a Redis client makes at the same moment leave as a batch: one call of the script `free`. That script
/// only takes free exclusive locks and releases locks without waiters. Every other request falls back to its own call
/// of `acquire` or `release`. A batch must not change any request's result or its place in the queue.
///
/// A scene has a real server, a client behind a proxy that injects faults (`service`, `store`), and a second client
/// (`other`). `proxy.forget()` clears the proxy's record of commands. The fence key of a lock has its last fencing
/// token.
@Suite struct BatchTests {
    /// How many keys each call of a script had. `free` has three for each lock that it takes, and one for each that it
    /// releases. `acquire` has four.
    private static func keyCounts(_ script: Script, in scene: RedisScene) -> [String] {
        scene.proxy.commands.filter { $0.runs(script) }.map { $0.text(2) }
    }

    @Test(arguments: ServerKind.allCases)
    func `One script takes the free locks, and leaves all other requests to calls of their own`(_ kind: ServerKind)
        async throws
    {
        try await RedisScene.with(kind, requestTimeout: .seconds(60)) { scene in
            let obstacle = try await LockService(try RedisStore(scene.server.url)).lock("held").acquire()
            try await scene.server.must("SET", "busy", "foreign")
            try await scene.server.must("SET", "{broken}:dlock:queue", "no queue")
            scene.proxy.forget()
            let requests = [
                try BatchedRequests.request("a"), try BatchedRequests.request("held"),
                try BatchedRequests.request("broken"),
                try BatchedRequests.request("busy", .exclusive, .none), try BatchedRequests.request("d"),
                try BatchedRequests.request("b", .shared), try BatchedRequests.request("c", .permit(of: 2)),
            ]
            let attempts = await BatchedRequests.send(requests, to: scene.store)
            for index in [0, 4, 5, 6] {
                guard case .granted(let grant) = try await attempts[index].value else { throw TestFailure("no grant") }
                let status = try await scene.store.status(of: requests[index].claim.name)
                #expect(status.holders.map(\.token) == [grant.token])
            }
            #expect(try await !BatchedRequests.isGranted(attempts[3]))
            await expectError("storeFailed", saying: "WRONGTYPE") { try await attempts[2].value }
            try await scene.waitFor(.acquire, times: 5)
            // The batch has the five exclusive requests. The three that it cannot grant, the reader and the permit each
            // call `acquire`.
            #expect(Self.keyCounts(.free, in: scene) == ["15"])
            #expect(Self.keyCounts(.acquire, in: scene) == ["4", "4", "4", "4", "4"])
            await obstacle.release()
            #expect(try await BatchedRequests.isGranted(attempts[1]))
        }
    }

    @Test(arguments: ServerKind.allCases)
    func `One script releases several locks, but not one that is awaited or another owner's`(_ kind: ServerKind)
        async throws
    {
        try await RedisScene.with(kind, requestTimeout: .seconds(60), ttl: BatchedRequests.ttl) { scene in
            let group = try await scene.service.lock(all: ["a", "b", "c", "d"]).acquire()
            // The client hears nothing of the waiter or the loss before it has sent the releases.
            scene.proxy.stall(.replies)
            let waiter = try await scene.other.lock("b").queue()
            scene.proxy.forget()
            try await scene.server.must("SET", "c", "foreign")
            let release = Task(executorPreference: scene.store.executor) { await group.release() }
            try await scene.waitFor(.free)
            scene.proxy.flow()
            #expect(await release.value == [.released, .released, .alreadyLost(.removed), .released])
            #expect(Self.keyCounts(.free, in: scene) == ["4"])
            await (try waiter.value).release()
            #expect(try await scene.server.command(["EXISTS", "a", "b", "d"]).number == 0)
            #expect(try await scene.server.command(["GET", "c"]).text == "foreign")
        }
    }

    @Test func `A request that is cancelled, and one that is late, do not hold up their neighbours`() async throws {
        try await RedisScene.with(requestTimeout: .seconds(60)) { scene in
            let rule = scene.proxy.when(.holdReply) { $0.runs(.free) }
            let soon = WaitLimit.until(scene.store.clock.now.advanced(by: .seconds(2)))
            let requests = [
                try BatchedRequests.request("a"), try BatchedRequests.request("b", .exclusive, soon),
                try BatchedRequests.request("c"),
            ]
            let attempts = await BatchedRequests.send(requests, to: scene.store)
            try await rule.happened()
            attempts[0].cancel()
            await #expect(throws: CancellationError.self) { try await attempts[0].value }
            await expectError("unreachable") { try await attempts[1].value }
            rule.letGo()
            #expect(try await BatchedRequests.isGranted(attempts[2]))
            for request in requests { _ = try await scene.store.release(request.claim) }
            #expect(try await scene.server.remainsOfLocks().isEmpty)
        }
    }

    @Test func `The requests of a batch whose reply is lost get the locks that it has taken`() async throws {
        try await RedisScene.with(requestTimeout: .seconds(60)) { scene in
            scene.proxy.forget()
            scene.proxy.when(.cutBeforeReply) { $0.runs(.free) }
            let attempts = await BatchedRequests.send(
                try ["a", "b", "c"].map { try BatchedRequests.request($0) },
                to: scene.store
            )
            for attempt in attempts { #expect(try await BatchedRequests.isGranted(attempt)) }
            #expect(Self.keyCounts(.free, in: scene) == ["9"])
            #expect(Self.keyCounts(.acquire, in: scene) == ["4", "4", "4"])
        }
    }

    @Test func `A name that the user has no right to does not spoil its neighbours`() async throws {
        try await RedisScene.with(requestTimeout: .seconds(60)) { scene in
            try await scene.server.must("ACL", "SETUSER", "default", "resetkeys", "~ours*", "~{ours*")
            let attempts = await BatchedRequests.send(
                try ["ours-1", "theirs", "ours-2"].map { try BatchedRequests.request($0) },
                to: scene.store
            )
            let error = await #expect(throws: LockError.self) { try await attempts[1].value }
            #expect(error?.kind == "denied" && error?.cause == .server(code: "NOPERM"))
            for index in [0, 2] { #expect(try await BatchedRequests.isGranted(attempts[index])) }
        }
    }

    @Test(arguments: ServerKind.allCases)
    func `Requests that find their lock busy keep their places, ahead of one that joins in between`(_ kind: ServerKind)
        async throws
    {
        try await RedisScene.with(kind, requestTimeout: .seconds(60), ttl: BatchedRequests.ttl) { scene in
            let rule = scene.proxy.when(.holdReply) { $0.runs(.free) }
            let requests = try (0..<4).map { _ in try BatchedRequests.request(RedisScene.name) }
            let attempts = await BatchedRequests.send(requests, to: scene.store)
            try await rule.happened()
            try await waitUntil("the grant") {
                try await scene.server.command(["EXISTS", RedisScene.name]).number == 1
            }
            let later = try await scene.other.lock(RedisScene.name).queue()
            rule.letGo()
            try await scene.waitUntilQueued(4)
            let status = try await scene.store.status(of: requests[0].claim.name)
            try #require((status.holders + status.waiters).prefix(4).map(\.owner) == requests.map(\.claim.owner))
            for (request, attempt) in zip(requests, attempts) {
                #expect(try await BatchedRequests.isGranted(attempt))
                _ = try await scene.store.release(request.claim)
            }
            await (try later.value).release()
        }
    }

    @Test(arguments: [ProxyRule<ProxiedRedis>.Action.swallow, .cutBeforeReply])
    func `A request that a batch found busy keeps its place, also if its request to join is cut`(
        _ action: ProxyRule<ProxiedRedis>.Action
    ) async throws {
        try await RedisScene.with(requestTimeout: .seconds(60), ttl: BatchedRequests.ttl) { scene in
            let lock = try scene.other.lock(RedisScene.name)
            let obstacle = try await lock.acquire()
            let batch = scene.proxy.when(.holdReply) { $0.runs(.free) }
            let cut = scene.proxy.when(action) { $0.runs(.acquire) }
            let requests = try [RedisScene.name, "free"].map { try BatchedRequests.request($0) }
            let attempts = await BatchedRequests.send(requests, to: scene.store)
            try await batch.happened()
            let later = try await lock.queue()
            batch.letGo()
            try await cut.happened()
            try await scene.waitUntilQueued(2)
            let waiters = try await scene.store.status(of: requests[0].claim.name).waiters
            try #require(waiters.count == 2 && waiters[0].owner == requests[0].claim.owner)
            await obstacle.release()
            for (request, attempt) in zip(requests, attempts) {
                #expect(try await BatchedRequests.isGranted(attempt))
                #expect(try await scene.store.release(request.claim) == .removed)
            }
            await (try later.value).release()
            #expect(try await scene.server.remainsOfLocks().isEmpty)
        }
    }

    @Test func `A request that a batch found busy leaves nothing, if it is cancelled while it joins`() async throws {
        try await RedisScene.with(requestTimeout: .seconds(60), ttl: BatchedRequests.ttl) { scene in
            let obstacle = try await scene.other.lock(RedisScene.name).acquire()
            scene.proxy.forget()
            let join = scene.proxy.when(.holdReply) { $0.runs(.acquire) }
            let requests = try [RedisScene.name, "free"].map { try BatchedRequests.request($0) }
            let attempts = await BatchedRequests.send(requests, to: scene.store)
            try await join.happened()
            #expect(Self.keyCounts(.free, in: scene) == ["6"])
            attempts[0].cancel()
            await #expect(throws: CancellationError.self) { try await attempts[0].value }
            join.letGo()
            #expect(try await BatchedRequests.isGranted(attempts[1]))
            for request in requests { #expect(try await scene.store.release(request.claim) == .removed) }
            await obstacle.release()
            #expect(try await scene.server.remainsOfLocks().isEmpty)
        }
    }

    @Test func `A batch does not pass a waiter whose place is ahead of the server's clock`() async throws {
        try await RedisScene.with(requestTimeout: .seconds(60), ttl: BatchedRequests.ttl) { scene in
            let lock = try scene.other.lock(RedisScene.name)
            let (obstacle, first) = (try await lock.acquire(), try await lock.queue())
            let queue = "{\(RedisScene.name)}:dlock:queue"
            let owner = try #require(try await scene.server.command(["ZRANGE", queue, "0", "0"]).items.first?.text)
            // A waiter's place is its time of arrival in microseconds. This one lies far in the future.
            try await scene.server.must("ZADD", queue, "8000000000000000", owner)
            let requests = try (0..<2).map { _ in try BatchedRequests.request(RedisScene.name) }
            let attempts = await BatchedRequests.send(requests, to: scene.store)
            try await scene.waitUntilQueued(3)
            #expect(try await scene.server.command(["ZRANK", queue, owner]).number == 0)
            for attempt in attempts { attempt.cancel() }
            await obstacle.release()
            await (try first.value).release()
        }
    }

    @Test(arguments: ServerKind.allCases)
    func `Tokens of a batch grow, whatever is in the fence key`(_ kind: ServerKind) async throws {
        try await RedisScene.with(kind, requestTimeout: .seconds(60)) { scene in
            try await scene.server.must("SET", "{ahead}:dlock:fence", "8000000000000000")
            try await scene.server.must("SET", "{nonsense}:dlock:fence", "x")
            try await scene.server.must("HSET", "{hash}:dlock:fence", "a", "b")
            let names = ["new", "ahead", "nonsense", "hash"]
            let attempts = await BatchedRequests.send(
                try names.map { try BatchedRequests.request($0) },
                to: scene.store
            )
            for (name, attempt) in zip(names, attempts) {
                guard case .granted(let grant) = try await attempt.value else { throw TestFailure("no grant") }
                #expect(
                    try await scene.server.command(["GET", "{\(name)}:dlock:fence"]).text == "\(grant.token.rawValue)"
                )
                #expect((grant.token.rawValue == 8_000_000_000_000_001) == (name == "ahead"))
            }
        }
    }

    @Test func `A batch loads its script where the server does not know it`() async throws {
        try await RedisScene.with(requestTimeout: .seconds(60)) { scene in
            try await scene.server.must("SCRIPT", "FLUSH")
            let attempts = await BatchedRequests.send(
                try ["a", "b", "c"].map { try BatchedRequests.request($0) },
                to: scene.store
            )
            for attempt in attempts { #expect(try await BatchedRequests.isGranted(attempt)) }
            #expect(try await scene.server.command(["SCRIPT", "EXISTS", Script.free.sha1]).items.first?.number == 1)
        }
    }
}
