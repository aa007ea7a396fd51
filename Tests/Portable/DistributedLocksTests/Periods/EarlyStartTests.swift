import DistributedLocksTesting
import Testing

@testable import DistributedLocks

/// A call of `once` shortly before a period counts for that period, and waits for it.
@Suite struct EarlyStartTests {
    private let scene: JobServerScene
    private let server: JobServerScene.Server
    private let midnight: UnixTime

    init() throws {
        scene = try JobServerScene(at: "2027-05-31T23:59:35Z")
        server = scene.server()
        midnight = try UnixTime(iso8601: "2027-06-01T00:00:00Z")
    }

    /// Calls a monthly job, whose result is the time at which its body began.
    private func call(
        _ guarantee: OnceGuarantee = .atMostOnce,
        timeout: Duration? = .zero,
        options: LockOptions = LockOptions(),
        in scene: JobServerScene? = nil,
        on server: JobServerScene.Server? = nil
    ) async throws -> Task<OnceResult<UnixTime>, any Error> {
        let scene = scene ?? self.scene
        let lock = try (server ?? self.server).locks.lock("job", options: options)
        let task = Task { try await lock.once(each: .month, guarantee: guarantee, timeout: timeout) { _ in scene.now } }
        await scene.clock.advance(by: .zero)
        return task
    }

    @Test(arguments: [OnceGuarantee.atMostOnce, .atLeastOnce], [Duration.zero, .seconds(1), nil])
    func `It waits without the lock and the mark, whatever its timeout`(
        _ guarantee: OnceGuarantee,
        _ timeout: Duration?
    ) async throws {
        let job = try await call(guarantee, timeout: timeout)
        await scene.clock.advance(by: .seconds(24))
        #expect(server.line.callCount(of: .acquire) == 0)
        #expect(server.line.callCount(of: .writeNote) == 0)
        await scene.clock.advance(by: .seconds(1))
        #expect(try await job.value == .ran(midnight))
        #expect(try await server.lock.lastRun()?.slot == .period(midnight))
    }

    @Test(arguments: [-20, 20] as [Int64])
    func `The store's clock decides, and two early calls have one run`(_ lag: Int64) async throws {
        let jobs = [try await call(on: scene.server(lag: lag)), try await call(timeout: nil)]
        await scene.clock.advance(by: .seconds(60))
        var results: [OnceResult<UnixTime>] = []
        for job in jobs { results.append(try await job.value) }
        #expect(results.count { $0 == .ran(midnight) } == 1)
    }

    @Test(arguments: [OnceGuarantee.atMostOnce, .atLeastOnce])
    func `A try that wakes with another one learns of its run, and not of a busy lock`(_ guarantee: OnceGuarantee)
        async throws
    {
        let slow = scene.server()
        try slow.line.inject(.delayedRequest(.seconds(1)), into: .writeNote)
        let first = try await call(guarantee, on: slow)
        try server.line.inject(.delayedRequest(.milliseconds(1)), into: .acquire)
        let second = try await call(guarantee)
        await scene.clock.advance(by: .seconds(30))
        _ = try await first.value
        #expect(try await second.value.earlierRun?.slot == .period(midnight))
    }

    @Test func `A try finds a lock busy that stays held after the wait`() async throws {
        let holder = try await scene.server().lock.acquire()
        let job = try await call()
        await scene.clock.advance(by: .seconds(27))
        await holder.release()
        #expect(try await job.value.busyHosts != nil)
    }

    @Test func `A cancellation ends the wait, and leaves the period to others`() async throws {
        let job = try await call()
        job.cancel()
        await #expect(throws: CancellationError.self) { try await job.value }
        #expect(try await server.lock.lastRun() == nil)
    }

    /// A body keeps the store open beyond the close.
    @Test(arguments: [false, true])
    func `Closing the service ends the wait`(_ hasBody: Bool) async throws {
        let end = Gate()
        let other = Task { if hasBody { try await server.locks.lock("other").withLock { _ in await end.pass() } } }
        let job = try await call()
        let closing = Task { await server.locks.close() }
        await #expect(throws: LockError.closed(store: server.line.label)) { try await job.value }
        end.open()
        _ = await other.result
        await closing.value
    }

    @Test func `The whole timeout is left for the lock after the wait`() async throws {
        let holder = try await scene.server().lock.acquire()
        let job = try await call(timeout: .seconds(10))
        await scene.clock.advance(by: .seconds(34))
        await holder.release()
        #expect(try await job.value == .ran(scene.now))
    }

    @Test func `A lock that is granted just before a period is given back until it begins`() async throws {
        let scene = try JobServerScene(at: "2027-05-31T23:59:00Z")
        let server = scene.server()
        let holder = try await scene.server().lock.acquire()
        let options = LockOptions(holdAtLeast: .seconds(600))
        let job = try await call(timeout: .seconds(45), options: options, in: scene, on: server)
        await scene.clock.advance(by: .seconds(40))
        await holder.release()
        await scene.clock.advance(by: .seconds(19))
        #expect(try await server.locks.status(of: "job").isIdle)
        await scene.clock.advance(by: .seconds(1))
        #expect(try await job.value == .ran(midnight))
    }

    @Test func `Both waits for the lock share the timeout`() async throws {
        let scene = try JobServerScene(at: "2027-05-31T23:59:00Z")
        let rival = try scene.server().lock
        let first = try await rival.acquire()
        let server = scene.server()
        let job = try await call(timeout: .seconds(45), in: scene, on: server)
        await scene.clock.advance(by: .seconds(40))
        await first.release()
        let second = try await rival.acquire()
        await scene.clock.advance(by: .seconds(24))
        #expect(try await server.locks.status(of: "job").waiters.count == 1)
        await scene.clock.advance(by: .seconds(2))
        await second.release()
        #expect(try await job.value.busyHosts != nil)
    }

    @Test func `It also waits if the first read of the store's clock has failed`() async throws {
        try server.line.inject(.lostRequest, into: .note)
        let job = try await call()
        await scene.clock.advance(by: .seconds(30))
        #expect(try await job.value == .ran(midnight))
    }

    @Test func `A store whose clock stands still just before the period is not asked in a tight loop`() async throws {
        let almost = UnixTime(microseconds: midnight.microseconds - 1)
        let line = FaultyStore(MemoryStore(clock: scene.clock.leaseClock, wallClock: WallClock { almost }))
        let lock = try LockService(line).lock("job")
        let job = Task { try await lock.once(each: .month) { _ in } }
        await scene.clock.advance(by: .seconds(10))
        #expect((10..<20).contains(line.callCount(of: .note)))
        job.cancel()
        await #expect(throws: CancellationError.self) { try await job.value }
    }
}
