import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperLocks

extension ScaleTests {
    /// A lock whose node has very many others below it.
    struct ManyNodesTests {
        private static let count = sized(2_000, soak: 20_000)

        /// Changes many nodes below that of a lock, a thousand at a time.
        private func change(
            _ store: ZooKeeperStore,
            _ nodes: Range<Int>,
            while lease: Lease,
            _ change: (String) -> GuardedChange
        ) async throws {
            let folder = store.configuration.chroot
            for start in stride(from: nodes.lowerBound, to: nodes.upperBound, by: 1_000) {
                let names = (start..<min(start + 1_000, nodes.upperBound)).map { number in
                    "reader-__READ__" + String(repeating: "0", count: 10 - "\(number)".count) + "\(number)"
                }
                try await store.write(names.map { change("\(folder)/x/\($0)") }, while: lease)
            }
        }

        @Test func `Readers pass thousands of readers at once, and a writer waits for the last of them`()
            async throws
        {
            let folder = SharedZooKeeper.freshPath()
            let address = try await SharedZooKeeper.server().address
            let store = try ZooKeeperStore(
                "zookeeper://\(address)\(folder)?recipe=curator-rw&timeout=30s&session-timeout=30s"
            )
            let service = LockService(store)
            let lock = try service.readWriteLock("x")
            let guarding = try await service.lock("guard").acquire()
            try await lock.withWriteLock { _ in }
            try await change(store, 0..<Self.count, while: guarding) { .create(path: $0, data: []) }

            let reader = try await lock.read.acquire(timeout: waitTimeout)
            #expect(try await lock.write.tryAcquire() == nil)
            #expect(try await service.semaphore("x", permits: 2).permit.tryAcquire() == nil)
            #expect(try await !reader.tryUpgrade())
            #expect(await reader.release() == .released)

            let isHeld = Shared(false)
            let writer = Task {
                let lease = try await lock.write.acquire(timeout: waitTimeout)
                isHeld.withLock { $0 = true }
                return lease
            }
            try await change(store, 1..<Self.count, while: guarding) { .delete(path: $0) }
            try await Task.sleep(for: .milliseconds(200))
            #expect(!isHeld.withLock { $0 }, "one reader is left")
            try await change(store, 0..<1, while: guarding) { .delete(path: $0) }
            let lease = try await writer.value
            try await lease.downgrade()
            #expect(await lease.release() == .released)
            #expect(await guarding.release() == .released)
            #expect(try await service.list().isEmpty)
            await service.close()
        }
    }
}
