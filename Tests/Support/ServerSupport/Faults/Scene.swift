import DistributedLocks
import TestSupport
import Testing

/// A server, a client that reaches it through a network that can be broken, and another one that reaches it directly.
///
/// Shared scenarios get `any Scene`. The tests of one store get its ``ServerScene``, and can name its requests.
protocol Scene: Sendable {
    associatedtype Target: ServerUnderTest

    var target: Target { get }
    var proxy: FaultProxy<Target.Wire> { get }
    /// Through the proxy.
    var store: Target.Store { get }
    /// On ``store``, as users have it.
    var service: LockService { get }
    /// A direct connection, another client.
    var other: LockService { get }
}

extension Scene {
    /// Picks the request that a fault strikes.
    typealias Match = @Sendable (Target.Wire.Request) -> Bool

    /// The lock of most tests.
    static var name: String { "orders/42" }

    var name: String { Self.name }
    var lock: DistributedLock { get throws { try service.lock(name) } }
    var otherLock: DistributedLock { get throws { try other.lock(name) } }
    var server: Target.Server { target.server }
    var network: any Network { proxy }

    /// How many requests of a kind have come through the proxy since it last forgot them.
    func count(of kind: RequestKind) -> Int { proxy.requests.count(where: Target.requests(kind)) }

    /// Waits until so many wait for the lock.
    func waitForWaiters(_ count: Int) async throws {
        try await retryUntil("\(count) waiters") {
            try await other.claims(on: LockName(name)).waiters.count == count
        }
    }

    /// What the server has of the holders and waiters of the scene.
    func remains() async throws -> [String] { try await target.remains() }

    /// Waits until the server has so many keys, fields or nodes of holders and waiters.
    func waitUntilRemaining(_ count: Int) async throws {
        var found: [String] = []
        let isReached = try await poll(for: Target.cleanupLimit) {
            found = try await remains()
            return found.count == count
        }
        guard isReached else { throw TimedOut(what: "\(count) remains \(found)") }
    }

    /// What must hold after every fault: another client gets the lock in time, with a token that is larger than the
    /// last one, nothing is left in the server, and the store goes on as if nothing had happened.
    ///
    /// It finds a leaked grant only if the lease outlasts `waitTimeout`.
    func expectHealthy(after last: FencingToken? = nil, sourceLocation: SourceLocation = #_sourceLocation)
        async throws
    {
        let lease = try await otherLock.acquire(timeout: waitTimeout)
        #expect(await lease.release() == .released, sourceLocation: sourceLocation)
        try await waitUntilRemaining(0)
        let tokens = [last, lease.fencingToken, try await lock.waitForTurn()].compactMap(\.self)
        #expect(zip(tokens, tokens.dropFirst()).allSatisfy { $0 < $1 }, "\(tokens)", sourceLocation: sourceLocation)
        try await waitUntilRemaining(0)
        try await waitUntil("the end of all claims and watches") { try await Target.isIdle(store) }
    }

    /// Releases the last lease of a test, which has to be held still, and expects a healthy scene.
    func finish(_ lease: Lease, sourceLocation: SourceLocation = #_sourceLocation) async throws {
        #expect(await lease.release() == .released, sourceLocation: sourceLocation)
        try await expectHealthy(after: lease.fencingToken, sourceLocation: sourceLocation)
    }
}
