import DistributedLocks
import DistributedLocksTesting
import Foundation
import LockStores
import TestSupport
import Testing

@testable import ServerSupport

@Suite(.serialized, .timeLimit(.minutes(30))) struct LargePoolTests {
    @Test(arguments: TestedStore.allCases)
    func `A large pool gives each holder its own resource, and a waiter the first free one`(_ store: TestedStore)
        async throws
    {
        // 1,000 take minutes in a debug build.
        let size = store == .kubernetes ? sized(42, soak: 250) : sized(100, soak: 1_000)
        try await store.withURL(.patient) { url in
            var configuration = LockConfiguration()
            (configuration.ttl, configuration.cleanupTimeout) = (longLease, waitTimeout)
            configuration.releaseTimeout = waitTimeout
            let (mine, other) = (
                try LockService(url: url, configuration: configuration),
                try LockService(url: url, configuration: configuration)
            )
            let (pool, grants) = (try mine.pool("big", of: 0..<size), Recorder<Int>())
            let ends = (0..<size).map { _ in Latch<Void>() }
            try await withThrowingTaskGroup(of: Void.self) { group in
                for _ in ends {
                    let began = Latch<Void>()
                    group.addTask {
                        defer { began.open(()) }
                        try await pool.withResource { resource, _ in
                            grants.add(resource)
                            began.open(())
                            try await ends[resource].value()
                        }
                    }
                    try await began.value()
                }
                #expect(Set(grants.all).count == size)
                #expect(try await other.status(of: "big").holders.compactMap(\.resource).count == size)
                let waiter = Task {
                    try await other.pool("big", of: 0..<size).withResource { resource, _ in resource }
                }
                try await waitUntil("the waiter") {
                    try await mine.status(of: "big").waiters.count == 1
                }
                ends[41].open(())
                #expect(try await waiter.value == 41)
                for end in ends { end.open(()) }
                try await group.waitForAll()
            }
            #expect(try await mine.list().isEmpty)
            for service in [mine, other] { await service.close() }
        }
    }
}
