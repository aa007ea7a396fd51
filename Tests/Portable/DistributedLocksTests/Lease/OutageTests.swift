import DistributedLocksTesting
import InMemoryLogging
import Logging
import Testing

@testable import DistributedLocks

/// How long releases, renewals and the records of once-only jobs are retried while the store is unreachable, and what
/// they report. An outage is waited out while the lease (30 s here) lasts; a refusal is not.
///
/// A release is `pending` if the store has not confirmed it. A detached lease is one that no process renews. A mark is
/// the stored record of a job's run, and `line` is a client's connection to the store.
@Suite struct OutageTests {
    let scene = ServiceScene(detachesLeases: true)
    var store: ScriptedStore { scene.store }
    var clock: ManualClock { scene.clock }

    private static let refusal = LockError.storeFailed(store: "scripted:", reason: "unknown command [code ERR]")

    /// Releases fail with the error until the time, and have the outcome from then on.
    private func failReleases(with error: LockError, until seconds: Double, then outcome: ClaimRemoval = .removed) {
        store.onRelease { [clock] _ in
            if clock.now < .at(seconds) { throw error }
            return outcome
        }
    }

    /// Releases as a process does before it exits. The task returns the results, and the time at which it ended.
    private func releasing(_ lease: Lease) -> Task<([Lease.ReleaseResult], LeaseClock.Instant), Never> {
        Task { [clock] in (await LeaseGroup(leases: [lease]).releaseThroughOutage(), clock.now) }
    }

    @Test func `A release before an exit outlasts an outage that is shorter than the lease`() async throws {
        failReleases(with: store.unreachable, until: 20)
        let release = releasing(try await scene.lock().acquire())
        await clock.advance(by: .seconds(29))
        #expect(await release.value.0 == [.released])
    }

    @Test(arguments: [
        StoreCapabilities.Lifetime.expiring(.seconds(1) ... .seconds(60)), .session(timeout: .seconds(12)),
    ])
    func `A release before an exit is abandoned when the store would free the lock by itself`(
        _ lifetime: StoreCapabilities.Lifetime
    )
        async throws
    {
        let scene = ServiceScene(lifetime: lifetime)
        let error = scene.store.unreachable
        scene.store.onRelease { _ in throw error }
        let lease = try await scene.lock().acquire()
        let release = Task { (await LeaseGroup(leases: [lease]).releaseThroughOutage(), scene.clock.now) }
        await scene.clock.advance(by: .seconds(40))
        let (results, end) = await release.value
        #expect(results == [.pending] && lease.releaseFailure == error)
        #expect(end == lease.validUntil ?? .at(12))
    }

    @Test(arguments: [refusal, .denied(store: "scripted:", reason: "no"), .invalid("two primaries")])
    func `A refused release is reported with its reason, and not waited for`(_ error: LockError) async throws {
        failReleases(with: error, until: 100)
        let lease = try await scene.lock().acquire()
        let release = releasing(lease)
        await clock.advance(by: .seconds(10))
        let (results, end) = await release.value
        #expect(results == [.pending] && end <= .at(5) && lease.releaseFailure == error)
    }

    @Test func `A cancellation ends the wait for a release`() async throws {
        failReleases(with: store.unreachable, until: 100)
        let release = releasing(try await scene.lock().acquire())
        await clock.advance(by: .seconds(7))
        release.cancel()
        await clock.advance(by: .seconds(1))
        #expect(await release.value.0 == [.pending])
    }

    @Test func `The log has the reason of a release that is not confirmed`() async throws {
        failReleases(with: Self.refusal, until: 100)
        let lease = try await scene.lock().acquire()
        let release = Task { await lease.release() }
        await clock.advance(by: .seconds(6))
        #expect(await release.value == .pending)
        #expect(scene.logs.entries.last { $0.level == .warning }?.metadata["error"] == "\(Self.refusal)")
    }

    @Test func `The loss of a lease names the refusal of its renewals`() async throws {
        let lease = try await scene.lock().acquire()
        store.answerRenewals(.unknown(Self.refusal))
        await scene.advance(to: 31)
        #expect(lease.state == .lost(.storeFailed("unknown command [code ERR]")))
        let warnings = scene.logs.entries.filter { $0.level == .warning }
        #expect(warnings.map { $0.metadata["error"] } == ["\(Self.refusal)", "\(Self.refusal)"])
    }

    @Test func `A detached lease is renewed after an outage of 20 s, and given up after 30 s`() async throws {
        let lease = try await scene.lock(options: LockOptions(ttl: .seconds(600))).acquire().detach()
        let (service, error) = (scene.service, store.unreachable)
        store.onRenew { [clock] _ in [clock.now < .at(20) ? .unknown(error) : .confirmed(.unlimited)] }
        let first = Task { try await service.renew(lease) }
        await clock.advance(by: .seconds(22))
        try await first.value
        store.answerRenewals(.unknown(error))
        let second = Task { try await service.renew(lease) }
        await clock.advance(by: .seconds(31))
        await #expect(throws: error) { try await second.value }
    }

    /// After an attempt without a reply, "not found" could mean that the attempt has worked. After a refusal it can
    /// only mean that the lease had ended.
    @Test func `A release attempt that the server refused does not count as having released the lock`() async throws {
        let (service, lease) = (scene.service, try await scene.lock().acquire().detach())
        failReleases(with: store.unreachable.caused(by: .server(code: "LOADING")), until: 1, then: .notFound)
        let release = Task { try await service.release(lease) }
        await clock.advance(by: .seconds(3))
        await #expect(throws: LockError.lost(lease.name, .ended)) { try await release.value }
    }

    @Test(arguments: [OnceGuarantee.atLeastOnce, .atMostOnce])
    func `The end of a run is recorded after an outage that is shorter than the lease`(_ guarantee: OnceGuarantee)
        async throws
    {
        let scene = OnceScene()
        let clients = scene.clients(2)
        let (lock, line) = (try clients[0].lock, clients[0].line)
        let work = Task { try await lock.once(in: "a", guarantee: guarantee) { _ in line.cutOff() }.earlierRun }
        await scene.clock.advance(by: .seconds(20))
        line.reconnect()
        await scene.clock.advance(by: .seconds(2))
        #expect(try await work.value == nil)
        #expect(try await clients[1].lock.once(in: "a", guarantee: guarantee) { _ in }.earlierRun?.end?.code == 0)
    }

    @Test func `Writing the mark of success stops when the lease ends, and the error says that it may be missing`()
        async throws
    {
        let scene = OnceScene()
        let client = scene.clients(1)[0]
        let (lock, line) = (try client.lock, client.line)
        let work = Task { _ = try await lock.once(in: "a", guarantee: .atLeastOnce) { _ in line.cutOff() } }
        await scene.clock.advance(by: .seconds(40))
        let error = await #expect(throws: OnceMarkError.self) { try await work.value }
        #expect(error?.description.contains("may not be marked") == true)
    }
}
