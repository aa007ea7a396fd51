import DistributedLocks
import Glibc
import NetworkSupport
import NetworkTestSupport
import TestSupport
import Testing

@testable import ServerSupport

/// Random numbers without their highest bit, with which a shuffle leaves two elements in their order.
private struct OrderKeepingGenerator: RandomNumberGenerator {
    func next() -> UInt64 { RandomSource.system.next() >> 1 }
}

/// Checks how the client of each store with a server finds that server: names with several addresses, URLs with several
/// hosts, and addresses without a server. A bad address must not block a good one, and an error must name its cause.
///
/// `Scenario.x.stores` are the stores that can run scenario x: all but the file store, and for several hosts not
/// Kubernetes. `waitTimeout` (3 min) is the tests' limit for any wait, and `longLease` (15 min) is far beyond it.
@Suite(.timeLimit(.minutes(10))) struct AddressTests {
    /// A client of a host name. The test's `FixedResolver` replaces both the name and the dummy port 1.
    private let named = ClientOptions(hosts: "localhost:1")
    private static let stores = Scenario.missingServer.stores

    /// A client whose timeouts all exceed `waitTimeout`, so a test fails if it has to wait for one. The lease is
    /// doubled because ZooKeeper limits an attempt to connect to a sixth of it.
    ///
    /// The client tries the bad address first. In the other order, a good ZooKeeper on a busy machine would give way to
    /// the silent one, and be retried only after the timeout.
    private func patientClient(of hosts: String) -> ClientOptions {
        let random = RandomSource(OrderKeepingGenerator())
        #expect(random.shuffled(["bad", "good"]) == ["bad", "good"])
        return ClientOptions(
            hosts: hosts,
            lease: longLease * 2,
            requestTimeout: longLease,
            connectWait: longLease,
            random: random
        )
    }

    /// Takes the lock with `tryAcquire`, and releases it. Even such a request must reach the good address, and without
    /// waiting for the attempt on the bad one to time out.
    private func expectLockBeforeAnyTimeout(_ service: LockService) async throws {
        let start = ContinuousClock.now
        try await service.lock("job").expectFree()
        #expect(ContinuousClock.now - start < waitTimeout)
    }

    @Test(arguments: Scenario.severalAddresses.stores, BadServer.allCases)
    func `A host name whose first address is bad connects through the second`(_ store: TestedStore, _ bad: BadServer)
        async throws
    {
        // With `.direct`, Kubernetes is reached over TLS. Plain HTTP has no handshake that shows a bad address.
        try await store.withServer(store == .kubernetes ? .direct : ServerNeeds()) { target in
            let port = try Descriptors.freePort()
            let resolver = try FixedResolver("localhost", ("127.0.0.2", port), ("127.0.0.1", target.port))
            let client = patientClient(of: "localhost:1")
            try await bad.serve(at: "127.0.0.2", port) {
                try await target.withService(client, resolver: resolver) { try await expectLockBeforeAnyTimeout($0) }
            }
        }
    }

    @Test(arguments: Scenario.severalHosts.stores, BadServer.allCases)
    func `A URL whose first host is bad connects through the second`(_ store: TestedStore, _ bad: BadServer)
        async throws
    {
        try await store.withServer { target in
            let port = try Descriptors.freePort()
            let client = patientClient(of: "127.0.0.2:\(port),127.0.0.1:\(target.port)")
            try await bad.serve(at: "127.0.0.2", port) {
                try await target.withService(client) { try await expectLockBeforeAnyTimeout($0) }
                // One client passes a lock to another that waits, with no fault in between.
                try await expectHandOver(of: { try target.open(client) }, after: {})
            }
        }
    }

    @Test(arguments: stores)
    func `A host name is resolved again for the next connection, and the lock stays held`(_ store: TestedStore)
        async throws
    {
        try await store.withServer { target in
            let old = try StreamProxy(to: target.port)
            let new = try StreamProxy(to: target.port)
            defer { new.end() }
            let resolver = try FixedResolver("localhost", ("127.0.0.1", old.port))
            try await target.withService(named, resolver: resolver) { service in
                let lease = try await service.lock("job").acquire(timeout: waitTimeout)
                try resolver.set("localhost", ("127.0.0.1", new.port))
                old.end()
                #expect(await lease.release() == .released)
                #expect(try await service.lock("job").expectFree().fencingToken > lease.fencingToken)
            }
        }
    }

    /// At first the name resolves to a port without a server (`hasName`), or does not resolve at all.
    @Test(arguments: stores, [true, false])
    func `A server that appears later is waited for, and a warning says so`(_ store: TestedStore, hasName: Bool)
        async throws
    {
        try await store.withServer { target in
            let resolver = try FixedResolver(hasName ? "localhost" : "other", ("127.0.0.2", Descriptors.freePort()))
            let reason = hasName ? "Connection refused" : "localhost:1: unknown host"
            let log = WarningLog()
            try await target.withService(named, resolver: resolver, logger: log.logger) { service in
                let lock = try service.lock("job")
                await expectError("unreachable", saying: reason) { try await lock.tryAcquire() }
                async let late = lock.acquire()
                try await waitUntil("a warning", details: { "\(log.all)" }) {
                    log.all.contains { $0.contains("waiting for the store") && $0.contains(reason) }
                }
                try resolver.set("localhost", ("127.0.0.1", target.port))
                #expect(await (try await late).release() == .released)
            }
        }
    }

    @Test(arguments: stores, [BadServer.refuses, .hangsUp, .silent])
    func `Without a server the error comes when the caller's time is up, with the address`(
        _ store: TestedStore,
        _ bad: BadServer
    ) async throws {
        try await store.withServer { target in
            let port = try Descriptors.freePort()
            let resolver = try FixedResolver("localhost", ("127.0.0.2", port))
            try await bad.serve(at: "127.0.0.2", port) {
                let client = ClientOptions(hosts: named.hosts, connectWait: longLease)
                try await target.withService(client, resolver: resolver) { service in
                    let start = ContinuousClock.now
                    let text = await expectError("unreachable") {
                        try await service.lock("job").acquire(timeout: .seconds(3))
                    }
                    #expect((Duration.seconds(3)..<waitTimeout).contains(ContinuousClock.now - start))
                    #expect(bad == .silent || text.contains("localhost:1"), "\(text)")
                    // The attempt on a silent server is still pending, so the error has only the name, without IP
                    // address and reason. On ZooKeeper that attempt has timed out within the 3 s.
                    let isOpen = bad == .silent && store != .zookeeper
                    #expect(text.contains(isOpen ? "localhost:1" : "localhost:1 (127.0.0.2): "), "\(text)")
                }
            }
        }
    }

    @Test(arguments: stores)
    func `Without a server a try fails at once, and a wait without a timeout fails after connect-wait`(
        _ store: TestedStore
    )
        async throws
    {
        try await store.withServer { target in
            let hosts = "127.0.0.1:\(try Descriptors.freePort())"
            try await target.withService(patientClient(of: hosts)) { service in
                let start = ContinuousClock.now
                await expectError("unreachable", saying: "Connection refused") {
                    try await service.lock("job").tryAcquire()
                }
                #expect(ContinuousClock.now - start < waitTimeout)
            }
            try await target.withService(ClientOptions(hosts: hosts, connectWait: .seconds(1))) { service in
                let again = ContinuousClock.now
                let error = await LockError.thrown { try await service.lock("job").acquire() }
                #expect(error?.cause == .system(errno: ECONNREFUSED))
                #expect(ContinuousClock.now - again >= .seconds(1))
                #expect(error?.description.contains("gave up after connect-wait=1s") == true, "\(error as Any)")
            }
        }
    }

    /// The bad server answers everything with HTTP status 400. For Kubernetes that is a valid reply, so there the store
    /// has failed and is not unreachable.
    @Test(arguments: stores)
    func `A server that speaks another protocol is an error at once`(_ store: TestedStore) async throws {
        let words: [TestedStore: String] = [
            .redis: "not Redis protocol", .zookeeper: "not the protocol of ZooKeeper", .postgres: "PostgreSQL",
            .kubernetes: "[code 400]",
        ]
        let reason = try #require(words[store])
        try await store.withServer { target in
            let port = try Descriptors.freePort()
            try await BadServer.nonsense.serve(at: "127.0.0.1", port) {
                try await target.withService(ClientOptions(hosts: "127.0.0.1:\(port)", connectWait: longLease)) {
                    service in
                    let start = ContinuousClock.now
                    let error = await LockError.thrown { try await service.lock("job").acquire(timeout: waitTimeout) }
                    #expect(error?.description.contains(reason) == true, "\(error as Any)")
                    #expect(error?.kind == (store == .kubernetes ? "storeFailed" : "unreachable"))
                    #expect(ContinuousClock.now - start < waitTimeout)
                }
            }
        }
    }
}
