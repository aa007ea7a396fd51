import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport

/// Cuts or stalls a connection around one request, on each store with a server. The client cannot know whether the
/// server has acted. Still, it must not lose its lease or its place in the queue, act twice, or leave a claim behind.
///
/// A scene is a real server with two clients of one lock: `lock` goes through a proxy (`network`), and `otherLock` does
/// not. `strike` applies a `NetworkFault` to the next request of a kind, runs its closure, and waits until the fault
/// has happened; with an empty closure it hits a background request. `finish` releases the last lease, and checks that
/// both clients can get the lock and that nothing remains. `queue()` starts an acquire and returns once it waits;
/// `value(after:)` awaits its grant, and `turn(after:)` also releases it.
@Suite(.timeLimit(.minutes(30))) struct LostReplyTests {
    private static let stores = Scenario.lostReplies.stores
    private static let faults = stores.flatMap { store in NetworkFault.allCases.map { (store, $0) } }
    /// Only a lost request, a lost reply and a late reply.
    private static let basicFaults = faults.filter { NetworkFault.basic.contains($0.1) }

    /// A scene whose request timeout suits the fault: short if the fault has to outlast it, and otherwise generous.
    private func withScene(
        _ store: TestedStore,
        _ fault: NetworkFault,
        lease: Duration? = nil,
        isConnected: Bool = true,
        _ body: (any Scene) async throws -> Void
    ) async throws {
        let client = ClientOptions(lease: lease, requestTimeout: fault.requestTimeout)
        try await store.withScene(client: client, isConnected: isConnected, body)
    }

    /// `step` is the operation that the fault hits, such as an acquire or a release; `survive` has the checks for each.
    @Test(arguments: faults, LostReply.allCases)
    func `A request survives a connection that is cut or stalls around it`(
        _ place: (store: TestedStore, fault: NetworkFault),
        _ step: LostReply
    )
        async throws
    {
        try await withScene(place.store, place.fault) { try await $0.survive(place.fault, in: step) }
    }

    @Test(arguments: basicFaults)
    func `A request that queues is served in its turn`(_ store: TestedStore, _ fault: NetworkFault) async throws {
        try await withScene(store, fault) { scene in
            let holder = try await scene.otherLock.acquire()
            let first = try await scene.strike(fault, .acquire) { try await scene.lock.queue() }.get()
            let second = try await scene.otherLock.queue()
            try await scene.waitForWaiters(2)
            await holder.release()
            try await scene.finish(second.value(after: first.turn(after: holder)))
        }
    }

    /// The late reply makes the client send its acquire again. After the timeout only the holder's claim may remain.
    @Test(arguments: stores)
    func `A request that has queued twice times out, and leaves no place`(_ store: TestedStore) async throws {
        try await withScene(store, .replyLate) { scene in
            let holder = try await scene.otherLock.acquire()
            let outcome = try await scene.strike(.replyLate, .acquire) {
                try await scene.lock.acquire(timeout: .seconds(10))
            }
            #expect(outcome.errorKind == "timedOut", "\(outcome)")
            try await scene.waitUntilRemaining(1)
            try await scene.finish(holder)
        }
    }

    /// The short lease makes a renewal come soon. It leaves 10 s for the fault and a new login.
    @Test(arguments: faults)
    func `A lease goes on although a renewal is lost`(_ store: TestedStore, _ fault: NetworkFault) async throws {
        try await withScene(store, fault, lease: .seconds(15)) { scene in
            let lease = try await scene.lock.acquire()
            try await scene.strike(fault, .renewal) {}
            try await lease.waitForRenewal()
            #expect(try await scene.otherLock.tryAcquire() == nil)
            try await scene.finish(lease)
        }
    }

    @Test(arguments: stores)
    func `A lease outlasts an outage in which its renewals fail`(_ store: TestedStore) async throws {
        let client = ClientOptions(lease: .seconds(15), requestTimeout: .seconds(1))
        try await store.withScene(client: client) { scene in
            let lease = try await scene.lock.acquire()
            scene.network.beginOutage()
            try await waitUntil("a renewal that fails") { lease.state != .held }
            try scene.network.accept()
            try await lease.waitUntilConfirmed()
            try await scene.finish(lease)
        }
    }

    /// A heartbeat is the request that keeps a waiter's place in the queue.
    @Test(arguments: faults)
    func `A waiter is served although a heartbeat is lost`(_ store: TestedStore, _ fault: NetworkFault) async throws {
        try await withScene(store, fault, lease: .seconds(6)) { scene in
            let holder = try await scene.otherLock.acquire()
            let waiter = try await scene.lock.queue()
            try await scene.strike(fault, .heartbeat) {}
            let before = scene.count(of: .heartbeat)
            try await waitUntil("the next heartbeat") { scene.count(of: .heartbeat) > before }
            await holder.release()
            try await scene.finish(waiter.value(after: holder))
        }
    }

    @Test(arguments: basicFaults)
    func `The first connection is opened in spite of a fault`(_ store: TestedStore, _ fault: NetworkFault) async throws
    {
        try await withScene(store, fault, isConnected: false) { scene in
            let outcome = try await scene.strike(fault, .login) { try await scene.lock.acquire(timeout: waitTimeout) }
            try await scene.finish(outcome.get())
        }
    }

    /// A blind retry would evict the waiter, which has the lock by then. The call must fail as unreachable instead.
    @Test(arguments: stores)
    func `A forced release whose reply is lost does not hit the next holder`(_ store: TestedStore) async throws {
        // The holder may learn of its loss only from a renewal, so one has to come within the test.
        try await store.withScene(client: ClientOptions(lease: .seconds(30))) { scene in
            let holder = try await scene.otherLock.acquire()
            let waiter = try await scene.otherLock.queue()
            let outcome = try await scene.strike(.replyLost, .forcedRelease) {
                try await scene.forceRelease(from: .any)
            }
            // The Kubernetes store finds its own write again, and so knows the outcome.
            #expect(store == .kubernetes ? outcome.value?.count == 1 : outcome.isUnreachable, "\(outcome)")
            try await waitUntil("the loss") { holder.loss == .revoked }
            try await scene.finish(waiter.value(after: holder))
        }
    }

    @Test(arguments: stores)
    func `A disconnected waiter gets the lock when it has reconnected`(_ store: TestedStore) async throws {
        try await store.withScene { scene in
            let holder = try await scene.otherLock.acquire()
            let waiter = try await scene.lock.queue()
            scene.network.beginOutage()
            try await waitUntil("the end of the connections") { scene.network.connectionCount == 0 }
            await holder.release()
            try scene.network.accept()
            try await scene.finish(waiter.value(after: holder))
        }
    }

    @Test(arguments: stores)
    func `A holder that is cut off knows of its loss before the next grant`(_ store: TestedStore) async throws {
        try await store.withScene(client: ClientOptions(lease: .seconds(3))) { scene in
            let holder = try await scene.lock.acquire()
            scene.network.stall()
            let next = try await scene.otherLock.acquire(timeout: waitTimeout)
            #expect(holder.loss == .expired)
            scene.network.flow()
            try await scene.finish(next)
        }
    }
}
