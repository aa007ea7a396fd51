import Testing

@testable import DistributedLocks
@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// Requests for readers or permits of one Redis lock that are made at the same moment leave as a batch: one call of the
/// script `share`. It works only while nobody waits, and leaves all else to the scripts `acquire` and `release`. A
/// batch must respect the number of permits and the order of the queue.
///
/// A scene has a real server, a client behind a proxy that injects faults (`service`, `store`), and a second client
/// (`other`). `proxy.forget()` clears the proxy's record of commands. The lock's key is a sorted set of its holders'
/// owner IDs, scored by their expiry. Its fence key has the last token.
@Suite struct SharedBatchTests {
    private func with(_ kind: ServerKind = .system, _ body: (RedisScene) async throws -> Void)
        async throws
    {
        try await RedisScene.with(kind, requestTimeout: .seconds(60), ttl: BatchedRequests.ttl, body)
    }

    private func requests(_ modes: [LockMode], _ limit: WaitLimit = .unlimited) throws -> [LockRequest] {
        try modes.map { try BatchedRequests.request(RedisScene.name, $0, limit) }
    }

    /// Sends requests together. The token of each, or `nil` if the lock is busy.
    private func tokens(_ requests: [LockRequest], _ scene: RedisScene) async throws -> [FencingToken?] {
        var tokens: [FencingToken?] = []
        for attempt in await BatchedRequests.send(requests, to: scene.store) {
            if case .granted(let grant) = try await attempt.value {
                tokens.append(grant.token)
            } else {
                tokens.append(nil)
            }
        }
        return tokens
    }

    /// Releases claims together. Whether the batch has removed each.
    private func release(_ requests: [LockRequest], _ scene: RedisScene) async throws -> [Bool] {
        let results = Shared<[Bool]>([])
        await Task(executorPreference: scene.store.executor) {
            for request in requests {
                scene.store.release(request.claim) { result in
                    results.withLock {
                        if case .answered(.removed) = result { $0.append(true) } else { $0.append(false) }
                    }
                }
            }
        }.value
        try await waitUntil("the releases") { results.withLock { $0.count } == requests.count }
        return results.withLock { $0 }
    }

    @Test(arguments: ServerKind.allCases, [LockMode.shared, .permit(of: 6)])
    func `Holders come and go in one script, each with its own token`(_ kind: ServerKind, _ mode: LockMode) async throws
    {
        try await with(kind) { scene in
            try await scene.server.must("SET", "{\(RedisScene.name)}:dlock:fence", "8000000000000000")
            scene.proxy.forget()
            let (first, second) = (try requests([mode, mode, mode]), try requests([mode, mode, mode]))
            let tokens = try await tokens(first, scene) + tokens(second, scene)
            #expect(tokens.map { $0?.rawValue } == (1...6).map { 8_000_000_000_000_000 + $0 })
            #expect(try await release(first, scene) == [true, true, true])
            let holders = try await scene.other.status(of: RedisScene.name).holders
            #expect(Set(holders.map(\.token)) == Set(tokens.suffix(3)) && holders.allSatisfy { $0.mode == mode })
            for key in [RedisScene.name, "{\(RedisScene.name)}:dlock:clients"] {
                #expect(try await scene.server.command(["PTTL", key]).number ?? 0 > 0)
            }
            #expect(try await release(second, scene) == [true, true, true])
            #expect(scene.proxy.commands.count { $0.runs(.share) } == 4)
            #expect(!scene.proxy.commands.contains { $0.runs(.acquire) || $0.runs(.release) })
            #expect(try await scene.server.remainsOfLocks().isEmpty)
        }
    }

    @Test func `A batch keeps to the number of permits, and mixes no modes`() async throws {
        try await with { scene in
            let permit = LockMode.permit(of: 3)
            for (modes, grants) in [([permit, .shared], 1), ([.shared, .shared], 0), ([permit, permit, permit], 2)] {
                let tokens = try await tokens(requests(modes, .none), scene)
                #expect(tokens.map { $0 != nil } == modes.indices.map { $0 < grants })
            }
            await expectError("invalid", saying: "3 permits") {
                try await tokens(requests([.permit(of: 9), .permit(of: 9)], .none), scene)
            }
        }
    }

    @Test func `Readers do not pass a waiting writer, keep their places, and leave the hand-over to release`()
        async throws
    {
        try await with { scene in
            let (early, late) = (try requests([.shared, .shared]), try requests([.shared, .shared]))
            _ = try await tokens(early, scene)
            let lock = try scene.other.lock(RedisScene.name)
            let writer = try await lock.queue()
            let rule = scene.proxy.when(.holdReply) { $0.runs(.share) }
            let attempts = await BatchedRequests.send(late, to: scene.store)
            try await rule.happened()
            let last = try await lock.queue()
            rule.letGo()
            try await scene.waitUntilQueued(4)
            let waiters = try await scene.other.status(of: RedisScene.name).waiters
            try #require(waiters[1...2].map(\.owner) == late.map(\.claim.owner))
            #expect(try await release(early, scene) == [false, false])
            for request in early { #expect(try await scene.store.release(request.claim) == .removed) }
            await (try writer.value).release()
            for (request, attempt) in zip(late, attempts) {
                #expect(try await BatchedRequests.isGranted(attempt))
                _ = try await scene.store.release(request.claim)
            }
            await (try last.value).release()
        }
    }

    @Test func `A lost reply and a late copy change no token, and take no second permit`() async throws {
        try await with { scene in
            let rule = scene.proxy.when(.cutBeforeReply) { $0.runs(.share) }
            let requests = try requests([.permit(of: 4), .permit(of: 4)])
            let first = try await tokens(requests, scene)
            #expect(try await tokens(requests, scene) == first && rule.count == 1)
            #expect(Set(try await scene.other.status(of: RedisScene.name).holders.map(\.token)) == Set(first))
        }
    }

    @Test(arguments: [ProxyRule<ProxiedRedis>.Action.holdRequest, .holdReply])
    func `A cancelled request releases its permit, and the others of its batch keep theirs`(
        _ action: ProxyRule<ProxiedRedis>.Action
    ) async throws {
        try await with { scene in
            // EVALSHA, the hash, the number of keys, four keys, and four arguments for each of the three requests.
            let hasAllThree: RedisScene.Match = { $0.runs(.share) && $0.words.count == 19 }
            let rule = scene.proxy.when(action, hasAllThree)
            let permit = try scene.service.semaphore(RedisScene.name, permits: 3).permit
            var attempts: [Task<Lease, any Error>] = []
            // On a busy machine the service makes one of the tasks yield, and the batch leaves without it.
            try await waitUntil("a batch with all three requests") {
                for attempt in attempts { await (try await attempt.value).release() }
                attempts = await Task(executorPreference: scene.store.executor) {
                    (0..<3).map { _ in Task(executorPreference: scene.store.executor) { try await permit.acquire() } }
                }.value
                try await waitUntil("the requests") {
                    let holders = try await scene.other.status(of: RedisScene.name).holders
                    return holders.count == 3 || scene.proxy.commands.contains(where: hasAllThree)
                }
                return scene.proxy.commands.contains(where: hasAllThree)
            }
            try await rule.happened()
            attempts[1].cancel()
            await #expect(throws: CancellationError.self) { try await attempts[1].value }
            rule.letGo()
            let leases = [try await attempts[0].value, try await attempts[2].value]
            await scene.service.drain()
            let owners = try await scene.other.status(of: RedisScene.name).holders.map(\.owner)
            #expect(Set(owners) == Set(leases.map(\.owner)))
            for lease in leases { #expect(await lease.release() == .released) }
            #expect(try await scene.server.remainsOfLocks().isEmpty)
        }
    }

    @Test(arguments: [["SET", "foreign"], ["ZADD", "9000000000000", "foreign"]])
    func `A batch leaves the key of another program alone`(_ words: [String]) async throws {
        try await with { scene in
            _ = try await scene.server.command([words[0], RedisScene.name] + words.dropFirst())
            #expect(try await tokens(requests([.shared, .shared], .none), scene) == [nil, nil])
            #expect(try await scene.server.command(["PTTL", RedisScene.name]).number == -1)
        }
    }

    @Test(arguments: [false, true])
    func `Expired holders take no permit`(keyRemains: Bool) async throws {
        try await with { scene in
            let modes = [LockMode.permit(of: 2), .permit(of: 2)]
            let dead = try requests(modes)
            _ = try await tokens(dead, scene)
            for request in dead { try await scene.server.must("ZADD", RedisScene.name, "1", "\(request.claim.owner)") }
            if !keyRemains { try await scene.server.must("DEL", RedisScene.name) }
            scene.proxy.forget()
            #expect(try await !tokens(requests(modes, .none), scene).contains(nil))
            #expect(scene.proxy.commands.contains { $0.runs(.acquire) } == keyRemains)
        }
    }

    @Test func `A batch releases the last live reader beside an expired one, and adds another`() async throws {
        try await with { scene in
            let owners = ["a", "b", "c"].map { String(repeating: $0, count: 32) }
            try await scene.server.must("ZADD", "table", "1", owners[0], "9000000000000", owners[1])
            let keys = ["table"] + ["fence", "queue", "clients"].map { "{table}:dlock:\($0)" }
            // The first argument releases the live reader. The other four acquire for a new one, in the mode "s"
            // (shared).
            let requests = [owners[1], "s", "60000", owners[2], "0 \(owners[2]) - - -"]
            let reply = try await scene.server.command(["EVAL", Script.share.source, "4"] + keys + requests)
            #expect(reply.items.count == 2, "\(reply)")
            #expect(try await scene.server.command(["ZRANGE", "table", "0", "-1"]).items.map(\.text) == [owners[2]])
            try await scene.server.command(["DEL"] + keys)
        }
    }
}
