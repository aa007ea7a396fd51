import Foundation
import LockStores
import Testing

@testable import DistributedLocks
@testable import ServerSupport
@testable import TestSupport
@testable import ZooKeeperLocks

/// Checks the `ChangeSignal` on real stores. A reader passes one to `status(of:raising:)`, and the store must raise it
/// when the holders of that name change. If the reader drops the signal, the store must remove the watch behind it.
///
/// The waiters of a pool rely on these signals. Tests of pools would not notice a missing one, since the waiters also
/// poll on a timer.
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
                try await expectRaised(signal)
            }
            for service in [holder, observer] { await service.close() }
        }
    }

    @Test(arguments: TestedStore.allCases)
    func `The end of a permit raises a signal`(_ store: TestedStore) async throws {
        try await store.withURL { try await expectSignalsOfPermits(at: $0) }
    }

    @Test func `The end of a permit raises a signal with kazoo's semaphore recipe`() async throws {
        let target = ZooKeeperUnderTest(server: try await SharedZooKeeper.server(), recipe: .kazooSemaphore)
        try await expectSignalsOfPermits(at: target.url(for: ClientOptions()))
    }

    @Test func `On ZooKeeper a dropped signal removes its own watch, and no other`() async throws {
        try await TestedStore.zookeeper.withURL { url in
            let store = try ZooKeeperStore(url)
            try await closing(all: [LockService(store), try LockService(url: url)]) { services in
                let kept = ChangeSignal()
                _ = try await store.status(of: LockName("job"), raising: kept)
                for name in ["job", "other"] { _ = try await store.status(of: LockName(name), raising: ChangeSignal()) }
                #expect(try await store.client.watchCount() == 1)

                try await services[1].lock("job").withLock { _ in }
                try await waitUntil("the signal") { kept.isRaised }
            }
        }
    }

    @Test func `In a folder a dropped signal removes its own watches, and no other`() async throws {
        try await StoreRoom().withStores { store, other in
            let locks = LockService(other)
            let lease = try await locks.lock("held").acquire()
            let kept = ChangeSignal()
            _ = try await store.status(of: LockName("job"), raising: kept)
            for name in ["job", "absent", "held"] {
                _ = try await store.status(of: LockName(name), raising: ChangeSignal())
            }
            let session = try store.session()
            if session.changes.descriptor < 0 { try skipTest("the system watches no more files for this user") }
            let file = try #require(FileHandle(forReadingAtPath: "/proc/self/fdinfo/\(session.changes.descriptor)"))
            let watches = String(decoding: try file.read(upToCount: 4_096) ?? Data(), as: UTF8.self)
            // Only the directory's watch for `kept` may be left, and that is gone too if it has fired already.
            #expect(watches.ranges(of: "inotify wd").count <= 1)
            try await waitUntil("the end of the holder's watch") { session.registry.watched(for: lease.name).isEmpty }

            try await locks.lock("job").withLock { _ in }
            try await waitUntil("the signal") { kept.isRaised }
            await lease.release()
        }
    }

    /// Waits only 50 s, less than the usual `waitTimeout`: Redis and PostgreSQL raise a signal after 60 s without any
    /// change, which would hide a missing one.
    private func expectRaised(_ signal: ChangeSignal) async throws {
        let isRaised = try await poll(for: .seconds(50)) { signal.isRaised }
        try #require(isRaised)
    }

    private func expectSignalsOfPermits(at url: String) async throws {
        try await closing(all: [try LockService(url: url), try LockService(url: url)]) { services in
            let permit = try services[0].semaphore("slots", permits: 2, options: LockOptions(ttl: .seconds(600))).permit
            var leases = [try await permit.acquire(), try await permit.acquire()]
            // Lets the acquires' own changes of the queue finish, so that only a release can raise the signal.
            await services[0].drain()
            try await Task.sleep(for: .milliseconds(200))
            while let lease = leases.popLast() {
                let signal = ChangeSignal()
                let status = try await services[1].store.status(of: permit.name, raising: signal)
                #expect(status.holders.count == leases.count + 1)
                await lease.release()
                try await expectRaised(signal)
            }
        }
    }
}
