import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport

/// Processes with locks that are paused for a while, or killed.
@Suite(.timeLimit(.minutes(10))) struct PausedClientTests {
    private static let stores = Scenario.pausedClient.stores

    @Test(arguments: stores)
    func `A holder that is paused for longer than its lease does no more work`(_ store: TestedStore) async throws {
        try await store.withScene { try await $0.survivePausedHolder() }
    }

    @Test(arguments: stores)
    func `A holder that is paused for less than its lease works on`(_ store: TestedStore) async throws {
        try await store.withScene { scene in
            try await scene.withProbe(lease: .seconds(12)) { probe in
                let process = probe.process
                let token = try await process.work("a", under: probe.request)
                let next = try await scene.lock.queue()
                try await process.pause()
                let before = try #require(process.lastWork("a"))
                try await Task.sleep(for: .seconds(4))
                process.resume()
                try await waitUntil("more work") {
                    process.lines("worked a ").count { ($0.first.flatMap { Int($0) } ?? 0) > before } > 10
                }
                #expect(process.lines("lost a ").isEmpty)
                #expect(try await process.release("a") == "released")
                let lease = try await next.value
                #expect(lease.fencingToken > token)
                #expect(await lease.release() == .released)
            }
        }
    }

    @Test(arguments: stores)
    func `A waiter that is paused beyond its timeout has timed out, and does not blame the server`(_ store: TestedStore)
        async throws
    {
        try await store.withScene { scene in
            try await scene.withProbe(lease: .seconds(20)) { probe in
                let holder = try await scene.lock.acquire()
                var errors: [String] = []
                for key in ["a", "b", "c"] {
                    try await probe.process.queue(key, for: "\(probe.request) 3000")
                    try await probe.process.pause()
                    try await Task.sleep(for: .seconds(4))
                    let resumed = ContinuousClock.now
                    probe.process.resume()
                    errors.append(try await probe.process.expect("failed \(key) ").joined(separator: " "))
                    // A server that does not answer the withdrawal within 500 ms is rightly blamed.
                    let wasAnswerLate = resumed.duration(to: .now) >= .milliseconds(500)
                    if errors.last?.hasPrefix("timed out") == true || !wasAnswerLate { break }
                }
                #expect(errors.last?.hasPrefix("timed out") == true, "\(errors)")
                #expect(await holder.release() == .released)
            }
        }
    }

    @Test(arguments: stores)
    func `A paused waiter holds up the next one only for its lease, and gets its turn later`(_ store: TestedStore)
        async throws
    {
        try await store.withScene { scene in
            try await scene.withProbe { probe in
                let process = probe.process
                let holder = try await scene.lock.acquire()
                try await process.queue("a", for: probe.request)
                let next = try await scene.otherLock.queue()
                try await process.pause()
                #expect(await holder.release() == .released)
                let following = try await next.value(after: holder)

                process.resume()
                try await scene.waitForWaiters(1)
                #expect(process.lines("granted a ").isEmpty)
                #expect(await following.release() == .released)
                #expect(try await process.granted("a") > following.fencingToken)
                #expect(try await process.release("a") == "released")
            }
        }
    }

    @Test(arguments: stores)
    func `The lock of a killed holder passes on when its lease ends`(_ store: TestedStore) async throws {
        try await store.withScene { try await $0.surviveKilledHolder() }
    }

    @Test(arguments: stores)
    func `The lock of a killed holder can be released by force at once`(_ store: TestedStore) async throws {
        try await store.withServer { target in
            let client = ClientOptions(lease: longLease)
            try await expectForcedReleaseOfKilledProcess(at: target.url(for: client)) { try target.open(client) }
        }
    }
}
