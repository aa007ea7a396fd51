import DistributedLocks
import LinuxTestSupport
import TestSupport
import Testing

@testable import RedisFake
@testable import RedisLocks
@testable import RedisServerSupport
@testable import RedisTestSupport

/// Requests that leave together as one script.
@Suite struct BatchTests {
    /// How many keys each call of a script had.
    private static func keyCounts(_ script: Script, in scene: FaultScene) -> [String] {
        scene.proxy.commands.filter { $0.runs(script) }.map { $0.text(2) }
    }

    @Test(arguments: ServerKind.allCases)
    func `One script grants, queues and refuses, and an error concerns only its own lock`(_ kind: ServerKind)
        async throws
    {
        try await FaultScene.with(kind, requestTimeout: .seconds(60)) { scene in
            let obstacle = try await LockService(try RedisStore(scene.server.url)).lock("held").acquire()
            try await scene.server.must("SET", "busy", "foreign")
            try await scene.server.must("SET", "{broken}:dlock:queue", "no queue")
            scene.proxy.forget()
            let requests = [
                try BatchedRequests.request("a"), try BatchedRequests.request("held"),
                try BatchedRequests.request("broken"),
                try BatchedRequests.request("busy", .exclusive, .none), try BatchedRequests.request("b", .shared),
                try BatchedRequests.request("c", .permit(of: 2)), try BatchedRequests.request("d"),
            ]
            let attempts = await BatchedRequests.send(requests, to: scene.store)
            for index in [0, 4, 5, 6] {
                guard case .granted(let grant) = try await attempts[index].value else { throw TestFailure("no grant") }
                let status = try await scene.store.status(of: requests[index].claim.name)
                #expect(status.holders.map(\.token) == [grant.token])
            }
            #expect(try await !BatchedRequests.isGranted(attempts[3]))
            await expectError("storeFailed", saying: "WRONGTYPE") { try await attempts[2].value }
            #expect(Self.keyCounts(.acquire, in: scene) == ["28", "4"])
            await obstacle.release()
            #expect(try await BatchedRequests.isGranted(attempts[1]))
        }
    }

    @Test(arguments: ServerKind.allCases)
    func `One script gives locks back, but not one that is awaited or another owner's`(_ kind: ServerKind) async throws
    {
        try await FaultScene.with(kind, requestTimeout: .seconds(60), ttl: BatchedRequests.ttl) { scene in
            let group = try await scene.service.lock(all: ["a", "b", "c", "d"]).acquire()
            let waiter = try await scene.other.lock("b").queue(timeout: .seconds(60))
            scene.proxy.forget()
            // The client hears nothing of the loss before it has sent the releases.
            scene.proxy.stall(.replies)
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
        try await FaultScene.with(requestTimeout: .seconds(60)) { scene in
            let rule = scene.proxy.when(.holdReply) { $0.runs(.acquire) }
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
        try await FaultScene.with(requestTimeout: .seconds(60)) { scene in
            scene.proxy.forget()
            scene.proxy.when(.cutBeforeReply) { $0.runs(.acquire) }
            let attempts = await BatchedRequests.send(
                try ["a", "b", "c"].map { try BatchedRequests.request($0) },
                to: scene.store
            )
            for attempt in attempts { #expect(try await BatchedRequests.isGranted(attempt)) }
            #expect(Self.keyCounts(.acquire, in: scene) == ["12", "4", "4", "4"])
        }
    }

    @Test func `A name that the user has no right to does not spoil its neighbours`() async throws {
        try await FaultScene.with(requestTimeout: .seconds(60)) { scene in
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

    @Test func `A lock that is named twice in one script is granted once`() async throws {
        try await TestRedisServer.with { server in
            let keys = ["a", "{a}:dlock:fence", "{a}:dlock:queue", "{a}:dlock:clients"]
            let arguments = (1...2).flatMap { number -> [String] in
                let owner = "\(OwnerID(high: 0, low: UInt64(number)))"
                return [owner, "x", "60000", "0", "f", "1 \(owner) 7 host -", "1", "0", "1"]
            }
            let answers = try await server.command(["EVAL", Script.acquire.source, "8"] + keys + keys + arguments).items
            #expect(answers.count == 2 && answers.first?.number != nil && answers.last?.items.first?.text == "busy")
        }
    }
}
