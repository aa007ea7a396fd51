import DistributedLocks
import TestSupport
import Testing

extension Scene {
    /// The owner of the claim that holds the lock.
    func holdingOwner() async throws -> OwnerID {
        try #require(try await service.status(of: Self.name).holders.first?.owner)
    }

    /// Cuts a holder off, through the proxy.
    func forceRelease(from condition: HolderCondition) async throws -> [Holder] {
        try await store.forceRelease(LockName(Self.name), from: condition)
    }

    /// Asks for a forced release until the server answers. Returns how many holders it cut off.
    @discardableResult
    func repeatForcedRelease(from owner: OwnerID) async throws -> Int {
        var count = 0
        try await waitForSuccess(of: "an answer") {
            let outcome = await Task { try await forceRelease(from: .owner(owner)) }.result
            if outcome.errorKind != "busy" { count = try outcome.get().count }
        }
        return count
    }
}

/// A fresh store cuts off the claim of a killed process, before its lease or its session ends.
func expectForcedReleaseOfKilledProcess(at url: String, makeStore: () throws -> any LockStore) async throws {
    let probe = try await ProbeProcess(url)
    probe.send("acquire victim job \(longLease.components.seconds * 1_000)")
    let token = try await probe.granted("victim")
    try await closing(LockService(try makeStore())) { waiting in
        let waiter = try await waiting.lock("job").queue()
        let owner = try #require(try await waiting.status(of: "job").holders.first?.owner)
        try await probe.kill()
        let store = try makeStore()
        #expect(try await store.forceRelease(LockName("job"), from: .owner(owner)).count == 1)
        let next = try await waiter.value
        #expect(next.fencingToken > token)
        await next.release()
        await store.close()
    }
}
