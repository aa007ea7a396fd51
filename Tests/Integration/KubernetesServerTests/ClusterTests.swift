import Foundation
import TestSupport
import Testing

@testable import DistributedLocks
@testable import KubernetesLocks
@testable import ServerSupport

/// The Kubernetes store, which keeps each lock in a Lease object, against a real API server and etcd. Through faults,
/// holders must exclude each other or learn of their loss, and fencing tokens must increase. The tests are serialized,
/// since they share one cluster and some restart it.
///
/// `with` gives its body two lock services in a new namespace; `withProxy` puts the first behind a proxy that injects
/// faults. `cluster.admin` sends a raw API request. `queue()` starts a waiter and returns once it has queued;
/// `turn(after:)` expects its grant with a higher token, and releases the lock.
@Suite(.serialized, .timeLimit(.minutes(10))) struct ClusterTests {
    /// A lease that outlasts the test, so that no expiry hides a fault.
    let long = LockOptions(ttl: longLease)

    /// As `withProxy`, but no watch of the first service times out. A timeout causes a read, which would hide a missed
    /// event.
    func withLastingWatches(
        in namespace: TestNamespace,
        clock: LeaseClock = .continuous,
        _ body: (LockService, LockService, FaultProxy<ProxiedHTTP>) async throws -> Void
    ) async throws {
        try await namespace.withProxy("timeout=900s&clock-margin=0", clock: clock) { locks, other, proxy in
            proxy.prolongWatches()
            try await body(locks, other, proxy)
        }
    }

    @Test func `A lost reply neither repeats a change nor hides it`() async throws {
        try await TestNamespace().withProxy { locks, other, proxy in
            func losingReply<Value>(to method: String = "PUT", _ body: () async throws -> Value) async throws -> Value {
                let rule = proxy.when(.cutBeforeReply) { $0.hasPrefix(method) }
                defer { #expect(rule.count == 1) }
                return try await body()
            }
            let lease = try await losingReply(to: "POST") {
                try await losingReply { try await locks.lock("a").acquire(timeout: .zero) }
            }
            #expect(try await other.status(of: "a").holders.map(\.token) == [lease.fencingToken])
            #expect(try await losingReply { await lease.release() } == .released)
            let (first, second) = (
                try await other.lock("b", options: long).acquire(), try await other.lock("b").queue()
            )
            #expect(try await losingReply { try await locks.forceRelease("b") }.count == 1)
            let next = try await second.value(after: first)
            let store = try #require(locks.store as? KubernetesStore)
            #expect(try await store.cache.read(next.name).annotation.record.revoked == [first.owner])
            try await waitUntil("the loss") { first.loss == .revoked }
        }
    }

    @Test(arguments: [false, true])
    func `A late write is refused after a release, and after a deletion`(deletes: Bool) async throws {
        let namespace = try await TestNamespace()
        try await namespace.with { locks, other in
            let store = try #require(locks.store as? KubernetesStore)
            try await other.lock("a").expectFree()
            let before = try #require(await store.cache.read(LockName("a")).object)
            if deletes {
                try await namespace.cluster.admin(.delete, namespace.leases + "/a")
            } else {
                #expect(
                    try await store.release(
                        LockClaim(name: LockName("a"), mode: .exclusive, owner: OwnerID(from: .system))
                    ) == .notFound
                )
            }
            // A delayed write is based on the version from before. `.null` means that the server has refused it.
            let late = before.replaced(by: before.annotation, at: WallClock.system.now)
            #expect(try await namespace.cluster.admin(.update, namespace.leases + "/a", late) == .null)
        }
    }

    @Test func `A deleted Lease is a loss; waiters go on, with higher tokens`() async throws {
        let namespace = try await TestNamespace()
        try await withLastingWatches(in: namespace) { locks, other, _ in
            var lease = try await locks.lock("a", options: long).acquire()
            for round in 0..<4 {
                let waiter = try await [other, locks][round % 2].lock("a", options: long).queue()
                try await namespace.cluster.admin(.delete, namespace.leases + "/a")
                try await waitUntil("the loss") { lease.loss == .removed }
                lease = try await waiter.value(after: lease)
            }
        }
    }

    @Test func `Holders and waiters survive a crash of each server`() async throws {
        let namespace = try await TestNamespace()
        try await namespace.with { locks, other in
            let lease = try await locks.lock("a", options: long).acquire()
            let (first, second) = (
                try await other.lock("a").queue(timeout: nil), try await other.lock("a").queue(timeout: nil)
            )
            for server in [namespace.cluster, namespace.cluster.etcd] as [any TestServer] {
                try await server.kill()
                try await namespace.cluster.restart()
            }
            try await retryUntil("the waiters") { try await locks.status(of: "a").waiters.count == 2 }
            #expect(await lease.release() == .released)
            try await second.turn(after: first.turn(after: lease))
        }
    }

    @Test func `After a restore of etcd the holder is lost, and tokens still increase`() async throws {
        let namespace = try await TestNamespace()
        let (cluster, files) = (namespace.cluster, FileManager.default)
        let (data, backup) = (cluster.etcd.process.dataFolder, cluster.etcd.folder.file("backup"))
        try await namespace.with { locks, other in
            try await locks.lock("a").expectFree()
            try await cluster.etcd.pause()
            try files.copyItem(atPath: data, toPath: backup)
            cluster.etcd.resume()
            // Moves the tokens far beyond those in the backup.
            for _ in 0..<30 { try await locks.lock("a").expectFree() }
            let lease = try await locks.lock("a", options: long).acquire()
            for server in [cluster, cluster.etcd] as [any TestServer] { try await server.kill() }
            try files.removeItem(atPath: data)
            try files.moveItem(atPath: backup, toPath: data)
            try await cluster.restart()
            try await waitForSuccess(of: "the Role") { try await other.status(of: "a") }
            #expect(try await other.lock("a").expectFree().fencingToken > lease.fencingToken)
            try await waitUntil("the loss") { lease.loss == .removed }
        }
    }

    @Test func `Retry-After delays arrivals, but not a release`() async throws {
        try await TestNamespace().withProxy { locks, _, proxy in
            let start = ContinuousClock.now
            proxy.when(.answer("429 Busy\r\nRetry-After: 2")) { _ in true }
            let lease = try await locks.lock("a").acquire()
            #expect(.now - start >= .seconds(2))
            proxy.when(.answer("429 Busy\r\nRetry-After: 60")) { $0.hasPrefix("PUT") }
            #expect(await lease.release() == .released)
            let error = await #expect(throws: LockError.self) { try await locks.status(of: "b") }
            #expect(error?.cause == .server(code: "429") && !proxy.requests.contains { $0.contains("/leases/b") })
            let arrival = Task { try await locks.lock("b").acquire() }
            try await Task.sleep(for: .milliseconds(100))
            await locks.close()
            await #expect(throws: LockError.closed(store: locks.store.label)) { try await locks.status(of: "b") }
            await #expect(throws: LockError.closed(store: locks.store.label)) { try await arrival.value }
        }
    }

    @Test func `Waiters that come and go do not starve a slow holder`() async throws {
        try await TestNamespace().withProxy { slow, other, proxy in
            let lease = try await slow.lock("a").acquire()
            proxy.delay(.requests, by: .milliseconds(500))
            let crowd = Task {
                while !Task.isCancelled { _ = try? await other.lock("a").acquire(timeout: .milliseconds(250)) }
            }
            defer { crowd.cancel() }
            try await lease.waitForRenewal()
        }
    }

    /// Queued readers get the lock (are promoted) one by one. Their client is stalled here, so that never finishes.
    @Test func `A reader that does not wait joins readers that are still being promoted`() async throws {
        try await TestNamespace().withProxy { silent, other, proxy in
            let writer = try await other.lock("a").acquire()
            for _ in 0..<3 { _ = try await silent.readWriteLock("a").read.queue() }
            proxy.stall()
            await writer.release()
            try await other.readWriteLock("a").read.expectFree()
            proxy.flow()
        }
    }

    @Test func `The errors of a gateway and of a watch cost no lock`() async throws {
        try await TestNamespace().withProxy { locks, other, proxy in
            let lease = try await other.lock("a").acquire()
            for reply in [
                ProxyRule.Action.answer("404 Not Found"), .answer("200 OK", body: "<html>"),
                .answer("200 OK", body: String(repeating: " ", count: 17 << 20)),
            ] {
                proxy.when(reply) { _ in true }
                await #expect(throws: LockError.self) { try await locks.status(of: "a") }
            }
            proxy.when(.answer("403 Forbidden")) { $0.hasPrefix("GET") }
            proxy.when(.answer("503 Starting")) { $0.hasPrefix("PUT") }
            let gone = #"{"type":"ERROR","object":{"code":410}}"# + "\n"
            proxy.when(.answer("200 OK\r\nDate: Wed, 30 Dec 2026 07:16:47 GMT", body: gone)) { $0.contains("watch=1") }
            let waiter = try await locks.lock("a").queue()
            try await waitUntil("a new watch") { proxy.requests.count { $0.contains("resourceVersion=0&") } > 1 }
            await lease.release()
            try await waiter.turn(after: lease)
        }
    }

    @Test func `This library and client-go exclude each other`() async throws {
        let namespace = try await TestNamespace(verbs: [.get, .create, .update, .watch])
        try await namespace.with { locks, _ in
            let lock = try locks.lock("leader", options: LockOptions(ttl: .seconds(6)))
            let lease = try await lock.acquire()
            let rival = try await GoLeader("leader", in: namespace, "--leader-elect-retry-period=500ms")
            for _ in 0..<4 { try await lease.waitForRenewal() }
            #expect(!rival.hasLed)
            await lease.release()
            try await waitUntil("client-go") { rival.hasLed }
            let waiter = try await lock.queue()
            // client-go must keep its lock for as long as it renews it. It shows as a holder without a token.
            try await Task.sleep(for: .seconds(17))
            let status = try await locks.status(of: "leader")
            #expect(status.holders.map(\.token) == [nil] && status.waiters.count == 1)
            try await rival.resign()
            try await waiter.turn(after: lease)
        }
    }
}
