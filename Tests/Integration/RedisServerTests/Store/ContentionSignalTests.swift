import DistributedLocks
import TestSupport
import Testing

@testable import RedisLocks
@testable import ServerSupport

@Suite struct ContentionSignalTests {
    /// Opens when the signal of a grant says that others wait.
    private func contention(of grant: Grant) -> Latch<Void> {
        let told = Latch<Void>()
        grant.contentionSignal?.listen { told.open(()) }
        return told
    }

    @Test(arguments: ServerKind.allCases)
    func `The holder learns of a waiter without a renewal, whether it has waited itself or not`(_ kind: ServerKind)
        async throws
    {
        try await StoreScene.with(kind) { scene in
            let requests = try (0..<4).map { _ in try StoreScene.request() }
            let first = contention(of: try await scene.take(requests[0], on: 0))
            let second = try await scene.queue(requests[1], on: 1)
            try await waitUntil("a word to the first holder") { first.current != nil }
            let third = try await scene.queue(requests[2], on: 2)
            _ = try await scene.stores[0].release(requests[0].claim)
            let heard = contention(of: try await second.value)
            try await waitUntil("a word to the second holder") { heard.current != nil }
            _ = try await scene.stores[1].release(requests[1].claim)
            // The third holder has waited, and no other claim waits now.
            let last = contention(of: try await third.value)
            try await Task.sleep(for: .milliseconds(300))
            #expect(last.current == nil)
            let fourth = try await scene.queue(requests[3], on: 0)
            try await waitUntil("a word to the third holder") { last.current != nil }
            _ = try await scene.stores[2].release(requests[2].claim)
            _ = try await fourth.value
            _ = try await scene.stores[0].release(requests[3].claim)
            #expect(try await scene.server.remainsOfLocks().isEmpty)
        }
    }

    @Test func `Holders that share a lock learn of a waiter by their next renewals`() async throws {
        try await StoreScene.with { scene in
            let reading = try StoreScene.request(mode: .shared)
            let told = contention(of: try await scene.take(reading, on: 0))
            let renewal = RenewalRequest(claim: reading.claim, ttl: StoreScene.ttl)
            _ = await scene.stores[0].renew([renewal])
            #expect(told.current == nil)
            let writing = try StoreScene.request()
            let writer = try await scene.queue(writing, on: 1)
            _ = await scene.stores[0].renew([renewal])
            try await waitUntil("a signal to the reader") { told.current != nil }
            _ = try await scene.stores[0].release(reading.claim)
            _ = try await writer.value
            _ = try await scene.stores[1].release(writing.claim)
        }
    }
}
