import LockStores
import TestSupport
import Testing

@testable import DistributedLocks
@testable import ServerSupport

/// What the waiters of a pool rely on. Their own timer would hide a missing signal.
@Suite(.timeLimit(.minutes(10))) struct ChangeSignalTests {
    @Test(arguments: TestedStore.allCases)
    func `The departure of one of several readers raises a signal`(_ store: TestedStore) async throws {
        try await store.withURL { url in
            let (holder, observer) = (try LockService(url: url), try LockService(url: url))
            let lock = try holder.readWriteLock("readers", options: LockOptions(ttl: .seconds(600))).read
            var leases = [try await lock.acquire(), try await lock.acquire(), try await lock.acquire()]
            while let lease = leases.popLast() {
                let signal = ChangeSignal()
                _ = try await observer.store.status(of: lock.name, raising: signal)
                await lease.release()
                try await waitUntil("the signal", within: .seconds(50)) { signal.isRaised }
            }
            for service in [holder, observer] { await service.close() }
        }
    }
}
