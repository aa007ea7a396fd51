import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport

/// `dlock serve` sends the requests for one name that have waited for an answer together, as a run.
@Suite(.timeLimit(.minutes(10))) struct ServeRunTests {
    private static let stores: [TestedStore] = [.redis, .postgres, .zookeeper]
    private static let count = 12

    enum Cut: CaseIterable {
        case beforeRequest, beforeReply
    }

    /// Starts `dlock serve` behind the scene's proxy, with a connection.
    private func startServe(_ scene: some Scene) async throws -> ServeProcess {
        var options = ClientOptions.patient
        options.hosts = scene.network.address
        let serve = try ServeProcess(scene.target.url(for: options))
        try await serve.release(serve.hold([scene.name]))
        return serve
    }

    /// Writes requests, and lets the first reach the server only when `dlock serve` has read them all.
    private func sendBurst(_ options: [[String: any Sendable]], to serve: ServeProcess, _ scene: some Scene)
        async throws -> [Int]
    {
        scene.network.stall(.requests)
        let ids = try options.map { try serve.request([scene.name], $0) }
        #expect(try await serve.answer(to: serve.request([])).error == "invalid")
        scene.network.flow()
        return ids
    }

    private func expectOneRoundTrip<S: Scene>(_ scene: S) async throws {
        let serve = try await startServe(scene)
        let writer = try await scene.otherLock.acquire()
        let connections = scene.network.acceptedCount
        let rule = scene.proxy.when(nth: 2, .holdReply, S.Target.requests(.acquire))
        let ids = try await sendBurst(Array(repeating: ["shared": true], count: Self.count), to: serve, scene)
        try await scene.waitForWaiters(Self.count)
        try await rule.happened()
        // A client that gives up on the held reply gets there too, on a new connection.
        #expect(scene.network.acceptedCount == connections)
        rule.letGo()
        await writer.release()
        for id in ids { try await serve.event("held", of: id) }
        try await serve.close()
    }

    @Test(arguments: stores)
    func `All readers reach the server before it has answered the second`(_ store: TestedStore) async throws {
        try await store.withScene { try await expectOneRoundTrip($0) }
    }

    private func expectOrder<S: Scene>(_ scene: S, through cut: Cut, at nth: Int) async throws {
        let serve = try await startServe(scene)
        let holder = try await scene.otherLock.acquire()
        let rule = scene.proxy.when(
            nth: nth,
            cut == .beforeRequest ? .swallow : .cutBeforeReply,
            S.Target.requests(.acquire)
        )
        // Tasks with a timeout take longer to resume.
        let options = (0..<Self.count).map { $0.isMultiple(of: 3) ? ["timeout_seconds": 600] : [:] }
        scene.network.refuse()
        var ids = try await sendBurst(options, to: serve, scene)
        try await rule.happened()
        // This one joins the run while there is no connection.
        ids += try await sendBurst([[:]], to: serve, scene)
        try scene.network.accept()
        try await scene.waitForWaiters(Self.count + 1)
        await holder.release()
        for id in ids {
            try await serve.event("held", of: id)
            try await serve.release(id)
        }
        try await serve.close()
    }

    @Test(arguments: stores, Cut.allCases)
    func `A run keeps its order through a broken connection`(_ store: TestedStore, _ cut: Cut) async throws {
        // PostgreSQL gets several requests as one.
        try await store.withScene { try await expectOrder($0, through: cut, at: store == .postgres ? 2 : 5) }
    }

    /// Redis accepts the rest of the run, as when another client has loaded the script again after a flush.
    @Test(arguments: [false, true]) func `A run keeps its order if Redis refuses one of its requests`(isFree: Bool)
        async throws
    {
        try await RedisScene.with { scene in
            let serve = try await startServe(scene)
            let holder = isFree ? nil : try await scene.otherLock.acquire()
            let seen = Shared(0)
            let refusal = scene.proxy.refuse("NOSCRIPT No matching script", times: 1) { command in
                guard RedisUnderTest.requests(.acquire)(command) else { return false }
                return seen.withLock { count in
                    count += 1
                    return count == 4
                }
            }
            let options: [String: any Sendable] = isFree ? ["permits": Self.count] : [:]
            let ids = try await sendBurst(Array(repeating: options, count: Self.count), to: serve, scene)
            try await refusal.happened()
            if let holder {
                try await scene.waitForWaiters(Self.count)
                await holder.release()
            }
            var tokens: [UInt64] = []
            for id in ids {
                tokens += try await serve.event("held", of: id).tokens?.compactMap { UInt64($0) } ?? []
                if !isFree { try await serve.release(id) }
            }
            #expect(tokens.count == Self.count && tokens == tokens.sorted())
            try await serve.close()
        }
    }
}
