import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport

/// Closes clients that hold and await locks. Closing must end all holds and waits, and must itself end without a
/// server. Child processes must neither inherit a store's descriptors nor keep its connection open.
///
/// A scene is a real server with two clients of one lock: `lock` goes through a proxy (`network`), and `otherLock` does
/// not. `queue()` starts an acquire, and returns once it waits.
@Suite(.timeLimit(.minutes(10))) struct ClosingTests {
    private static let stores = Scenario.closing.stores

    /// `layer` is what the test closes. The lease outlasts the test, so only a release can serve the next client.
    @Test(arguments: stores, ClosedLayer.allCases)
    func `Closing ends holds and waits, and the next client gets the lock at once`(
        _ store: TestedStore,
        _ layer: ClosedLayer
    ) async throws {
        try await store.withScene(client: ClientOptions(lease: longLease)) {
            try await $0.expectCleanClose(of: layer)
        }
    }

    /// The release cannot arrive, so the next client gets the lock when the short lease has expired.
    @Test(arguments: stores, [true, false])
    func `Closing ends although the server cannot be reached`(_ store: TestedStore, isSilent: Bool) async throws {
        try await store.withScene(client: ClientOptions(lease: .seconds(4))) { scene in
            let lease = try await scene.lock.acquire()
            let waiter = try await scene.lock.queue()
            let next = try await scene.otherLock.queue()
            if isSilent { scene.network.stall() } else { scene.network.beginOutage() }
            await scene.service.close()
            #expect(lease.loss != nil)
            #expect(await waiter.result.errorKind == "closed")
            try await next.turn(after: lease)
        }
    }

    @Test(arguments: stores)
    func `A program that is started inherits nothing of ours`(_ store: TestedStore) async throws {
        try await store.withURL { url async throws in
            #expect(try await InheritedDescriptors.ofProgram(startedWithStoreAt: url).isEmpty)
        }
    }

    /// Closing the descriptor is not enough: the connection would stay open as long as the child's copy does.
    @Test(arguments: stores)
    func `A closed store has shut its connection down, also if a child has a copy of it`(_ store: TestedStore)
        async throws
    {
        try await store.withServer { target in
            try await InheritedDescriptors.closeWithCopy { port in
                // Long timeouts, so that the store does not give up on the silent server by itself.
                try target.open(
                    ClientOptions(hosts: "127.0.0.1:\(port)", lease: .seconds(600), requestTimeout: .seconds(120))
                )
            }
        }
    }
}
