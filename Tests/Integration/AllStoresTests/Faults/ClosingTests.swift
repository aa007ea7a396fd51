import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport

/// Stores that are closed with locks held and awaited, and what other programs have of their connections.
@Suite(.timeLimit(.minutes(10))) struct ClosingTests {
    private static let stores = Scenario.closing.stores

    @Test(arguments: stores, ClosedLayer.allCases)
    func `Closing ends holds and waits, and the next client gets the lock at once`(
        _ store: TestedStore,
        _ layer: ClosedLayer
    ) async throws {
        try await store.withScene(client: ClientOptions(lease: longLease)) {
            try await $0.expectCleanClose(of: layer)
        }
    }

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

    @Test(arguments: stores)
    func `A closed store has shut its connection down, also if a child has a copy of it`(_ store: TestedStore)
        async throws
    {
        try await store.withServer { target in
            try await InheritedDescriptors.closeWithCopy { port in
                // The store does not give up on a server that says nothing.
                try target.open(
                    ClientOptions(hosts: "127.0.0.1:\(port)", lease: .seconds(600), requestTimeout: .seconds(120))
                )
            }
        }
    }
}
