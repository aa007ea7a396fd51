import DistributedLocksTesting
import Testing

@testable import DistributedLocks

/// Reports of a loss without a task.
@Suite struct LossObservationTests {
    let scene = ServiceScene()
    let signal = LossSignal()
    let reasons = Recorder<LossReason>()

    private func acquire() async throws -> Lease {
        scene.store.onAcquire { [store = scene.store, signal] in .granted(store.grant($0, lossSignal: signal)) }
        return try await scene.lock().acquire()
    }

    @Test func `A loss is reported once, with its reason, also if it came before the observation`() async throws {
        let lease = try await acquire()
        lease.onLoss { [reasons] in reasons.add($0) }
        #expect(reasons.count == 0)
        signal.raise(.revoked)
        signal.raise(.removed)
        #expect(reasons.all == [.revoked])
        lease.onLoss { [reasons] in reasons.add($0) }
        #expect(reasons.all == [.revoked, .revoked])
    }

    @Test func `The deadline of the lease is a loss that is reported on time`() async throws {
        let lease = try await acquire()
        scene.store.onRenew { $0.map { _ in .unknown(.unreachable(store: "s", reason: "r")) } }
        lease.onLoss { [reasons] in reasons.add($0) }
        await scene.advance(to: 29)
        #expect(reasons.count == 0 && lease.state.isValid)
        await scene.advance(to: 30)
        #expect(reasons.all == [.expired] && !lease.state.isValid)
    }

    @Test func `A release is no loss, and a released lease says so`() async throws {
        let lease = try await acquire()
        lease.onLoss { [reasons] in reasons.add($0) }
        await lease.release()
        signal.raise(.revoked)
        #expect(lease.state == .released && reasons.count == 0)
        #expect(throws: LockError.released(lease.name)) { try lease.checkHeld() }
    }

    @Test func `A cancelled observation gets no call`() async throws {
        let lease = try await acquire()
        lease.onLoss { [reasons] in reasons.add($0) }.cancel()
        signal.raise(.revoked)
        #expect(lease.state == .lost(.revoked) && reasons.count == 0)
    }
}
