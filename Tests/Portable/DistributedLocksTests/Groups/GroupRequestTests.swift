import DistributedLocksTesting
import Testing

@testable import DistributedLocks

/// The requests to a store when several locks are acquired together.
@Suite struct GroupRequestTests {
    let scene = ServiceScene(releasesLater: true)
    var store: ScriptedStore { scene.store }

    @Test func `All locks are asked for before the first answer, and given back in reverse`() async throws {
        let gate = store.stallAcquires()
        let group = try scene.service.lock(all: ["b", "c", "a"])
        let acquiring = Task { try await group.acquire() }
        #expect(await scene.clock.settle { store.acquired.count == 3 })
        gate.open()
        let leases = try await acquiring.value
        #expect(store.acquired.all.map(\.claim.name.text) == ["a", "b", "c"])
        #expect(store.acquired.all.allSatisfy { $0.waitLimit == .none })
        await leases.release()
        #expect(store.released.all.map(\.name.text) == ["c", "b", "a"])
    }

    /// If each took all free locks, several callers could all fail, though the locks are free.
    @Test func `Without waiting, locks are asked for in their order, up to the first that is busy`() async throws {
        store.onAcquire { [store] request in
            request.claim.name.text == "b" ? .unavailable(Contention()) : .granted(store.grant(request))
        }
        #expect(try await scene.service.lock(all: ["c", "b", "a"]).tryAcquire() == nil)
        #expect(store.acquired.all.map(\.claim.name.text) == ["a", "b"])
        #expect(store.released.all.map(\.name.text).contains("c") == false)
    }

    @Test func `An error other than a busy lock ends the acquisition at once`() async throws {
        let failure = LockError.denied(store: "s", reason: "r")
        store.onAcquire { [store] request in
            switch request.claim.name.text {
            case "a": .granted(store.grant(request))
            case "b": .unavailable(Contention())
            default: throw failure
            }
        }
        await #expect(throws: failure) { try await scene.service.lock(all: ["a", "b", "c"]).acquire() }
        #expect(store.acquired.count == 3)
        #expect(Set(store.released.all.map(\.name.text)) == ["a", "c"])
    }

    @Test func `A store that cannot be reached at the moment is awaited, as for a single lock`() async throws {
        store.onAcquire { [store] request in
            if request.waitLimit == .none { throw LockError.unreachable(store: "s", reason: "r") }
            return .granted(store.grant(request))
        }
        let group = try scene.service.lock(all: ["a", "b"])
        let leases = try await group.acquire(timeout: .seconds(5))
        #expect(leases.state == .held)
        #expect(store.acquired.all.suffix(2).map(\.waitLimit) == [.until(.at(5)), .until(.at(5))])
        await #expect(throws: LockError.unreachable(store: "s", reason: "r")) { try await group.tryAcquire() }
    }

    @Test func `Locks that were never held together are not kept for holdAtLeast`() async throws {
        store.onAcquire { [store] request in
            request.claim.name.text == "a" ? .granted(store.grant(request)) : .unavailable(Contention())
        }
        let options = LockOptions(holdAtLeast: .seconds(10))
        #expect(try await scene.service.lock(all: ["a", "b"], options: options).tryAcquire() == nil)
        #expect(store.kept.all.isEmpty)
        #expect(store.released.all.map(\.name.text) == ["a"])
        store.onAcquire { [store] in .granted(store.grant($0)) }
        let leases = try await scene.service.lock(all: ["a", "b"], options: options).acquire()
        #expect(await leases.release() == [.deferred, .deferred])
    }
}
