import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport

/// Each kind of request to `dlock serve`, on each store.
@Suite(.timeLimit(.minutes(10))) struct ServeRequestTests {
    private func withServe(_ store: TestedStore, _ body: (ServeProcess, ClientScene) async throws -> Void) async throws
    {
        try await ClientScene.with(store) { scene in
            let serve = try ServeProcess(scene.url)
            try await serve.event("hello", of: nil)
            try await body(serve, scene)
            try await serve.close()
        }
    }

    @Test(arguments: TestedStore.representative)
    func `Readers share a name, and a writer waits for the last one`(_ store: TestedStore) async throws {
        try await withServe(store) { serve, scene in
            let first = try await serve.hold(["table"], ["shared": true])
            let second = try await serve.hold(["table"], ["shared": true])
            let writer = try serve.request(["table"])
            try await serve.release(first)
            try await scene.waitForWaiters(1, of: "table")
            #expect(try serve.events(of: writer).isEmpty)
            try await serve.release(second)
            try await serve.event("held", of: writer)
            try await serve.release(writer)
        }
    }

    @Test(arguments: TestedStore.allCases)
    func `Requests that are written together are granted in their order`(_ store: TestedStore) async throws {
        try await withServe(store) { serve, _ in
            for options in [[:], ["permits": 1]] {
                let name = "order-\(options.count)"
                let ids = try (0..<sized(8, soak: 100)).map { _ in try serve.request([name], options) }
                let attempt = try serve.request([name], options.merging(["timeout_seconds": 0]) { $1 })
                #expect(try await serve.answer(to: attempt).error == "busy")
                for id in ids {
                    try await serve.event("held", of: id)
                    try await serve.release(id)
                }
            }
        }
    }

    @Test(arguments: TestedStore.allCases)
    func `A try right after a cancellation finds the lock free`(_ store: TestedStore) async throws {
        try await withServe(store) { serve, _ in
            for _ in 0..<sized(5, soak: 100) {
                let cancelled = try serve.request(["job"])
                serve.process.send(#"{"op":"release","id":\#(cancelled)}"#)
                try await serve.release(serve.hold(["job"], ["timeout_seconds": 0]))
            }
        }
    }

    @Test(arguments: TestedStore.representative)
    func `The third request for two permits waits`(_ store: TestedStore) async throws {
        try await withServe(store) { serve, scene in
            let first = try await serve.hold(["api"], ["permits": 2])
            let second = try await serve.hold(["api"], ["permits": 2])
            let third = try serve.request(["api"], ["permits": 2])
            try await scene.waitForWaiters(1, of: "api")
            #expect(try serve.events(of: third).isEmpty)
            try await serve.release(second)
            try await serve.event("held", of: third)
            try await serve.release(first, third)
        }
    }

    @Test(arguments: TestedStore.allCases)
    func `Several names are held together or not at all, with tokens in their order`(_ store: TestedStore) async throws
    {
        try await withServe(store) { serve, scene in
            let names = ["b", "c", "a"]
            let obstacle = try await serve.hold(["c"])
            let attempt = try serve.request(names, ["timeout_seconds": 0])
            #expect(try await serve.answer(to: attempt).error == "busy")
            for name in ["a", "b"] { try await scene.takeTurn(name) }

            let group = try serve.request(names)
            try await serve.release(obstacle)
            let held = try await serve.event("held", of: group)
            var stored: [String] = []
            for name in names {
                let holders = try await scene.service.status(of: name).holders
                stored += holders.compactMap(\.token).map { "\($0.rawValue)" }
            }
            #expect(held.tokens == stored)
            #expect(stored.count == names.count)
            try await serve.release(group)
            for name in names { try await scene.takeTurn(name) }
        }
    }

    @Test(arguments: TestedStore.representative)
    func `A pool gives each request its own resources`(_ store: TestedStore) async throws {
        try await withServe(store) { serve, scene in
            let resources = ["a", "b", "c"]
            let pair = try await serve.hold(["gpu"], ["one_of": resources, "count": 2])
            #expect(try await serve.answer(to: pair).resources == ["a", "b"])
            #expect(try await serve.answer(to: pair).tokens?.count == 2)
            let single = try await serve.hold(["gpu"], ["one_of": resources, "pick": "random"])
            #expect(try await serve.answer(to: single).resources == ["c"])

            let waiter = try serve.request(["gpu"], ["one_of": resources])
            try await scene.waitForWaiters(1, of: "gpu")
            try await serve.release(single)
            #expect(try await serve.answer(to: waiter).resources == ["c"])
            try await serve.release(pair, waiter)
        }
    }

    @Test(arguments: TestedStore.allCases)
    func `A try and a timeout end without the lock, and leave the queue`(_ store: TestedStore) async throws {
        try await withServe(store) { serve, scene in
            let holder = try await serve.hold(["job"], ["timeout_seconds": 0])
            let attempt = try serve.request(["job"], ["timeout_seconds": 0])
            #expect(try await serve.answer(to: attempt).error == "busy")

            try await waitUntil("a timeout that the store answers in time") {
                let asked = ContinuousClock.now
                let answer = try await serve.answer(to: serve.request(["job"], ["timeout_seconds": 1]))
                #expect(asked.duration(to: .now) >= .seconds(1))
                // A store that stalls at the end of the wait is rightly blamed.
                try #require(answer.error == "timed_out" || answer.error == "unreachable", "\(answer)")
                return answer.error == "timed_out"
            }
            try await scene.waitForWaiters(0, of: "job")
            try await serve.release(holder)
            try await scene.takeTurn("job")
        }
    }

    @Test(arguments: TestedStore.allCases)
    func `A release cancels a request before the queue, in it, and at its grant`(_ store: TestedStore) async throws {
        try await withServe(store) { serve, scene in
            let early = try serve.request(["job"])
            try await serve.release(early)

            let rival = try await scene.service.lock("job").acquire(timeout: waitTimeout)
            let queued = try serve.request(["job"])
            try await scene.waitForWaiters(1, of: "job")
            try await serve.release(queued)
            try await scene.waitForWaiters(0, of: "job")
            #expect(try serve.events(of: queued).map(\.event) == ["ended"])

            let late = try serve.request(["job"])
            try await scene.waitForWaiters(1, of: "job")
            async let handOver = rival.release()
            try await serve.release(late)
            #expect(await handOver == .released)
            try await scene.takeTurn("job")
            for id in [early, late] { #expect(try serve.events(of: id).count { $0.event == "ended" } == 1) }
        }
    }

    @Test(arguments: TestedStore.representative)
    func `hold-at-most frees the lock of an owner that hangs`(_ store: TestedStore) async throws {
        try await withServe(store) { serve, scene in
            var id = 0
            // After a stall at the grant, the request rightly ends without `held`.
            try await waitUntil("a grant with time to work") {
                id = try serve.request(["job"], ["hold_at_most_seconds": 2])
                let answer = try await serve.answer(to: id)
                return answer.error != "lost"
            }
            let held = try await serve.event("held", of: id)
            try await scene.takeTurn("job")
            #expect(try #require(held.deadline) < ServeProcess.now)
            #expect(try await serve.event("lost", of: id).reason == "held_too_long")
            let ended = try await serve.end(id)
            #expect(ended.error == "lost")
            #expect(ended.reason == "held_too_long")
        }
    }

    @Test(arguments: TestedStore.allCases)
    func `The death of dlock serve frees no lock`(_ store: TestedStore) async throws {
        try await ClientScene.with(store) { scene in
            let serve = try ServeProcess(scene.url)
            try await serve.hold(["job"])
            try await serve.process.kill()
            try await scene.expectBusy("job")
            serve.process.closeInput()
        }
    }
}
