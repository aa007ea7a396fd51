import DistributedLocksTesting
import Testing

@testable import DistributedLocks

@Suite struct OnceWaitTests {
    @Test func `Only an at-most-once start leaves the queue when its slot runs`() async throws {
        let scene = OnceScene()
        let client = scene.clients(1)[0]
        let (lock, other) = (try client.lock, try await client.lock.acquire())
        var tasks: [Task<OnceResult<Void>, any Error>] = []
        for guarantee in [OnceGuarantee.atMostOnce, .atMostOnce, .atLeastOnce] {
            tasks.append(
                Task {
                    try await lock.once(each: .day, guarantee: guarantee, timeout: nil) { _ in
                        try await scene.clock.sleep(for: .seconds(1_000))
                    }
                }
            )
            await scene.clock.advance(by: .zero)
        }
        // It polls for the run of its own slot.
        tasks.append(Task { try await lock.once(in: "b") { _ in } })
        await scene.clock.advance(by: .zero)
        await other.release()
        await scene.clock.advance(by: .seconds(1))
        try #require(try await client.service.status(of: "nightly").waiters.count == 2)
        #expect(try await tasks[1].value.earlierRun?.isUnderWay == true)
        await scene.clock.advance(by: .seconds(120))
        let reads = client.line.callCount(of: .note)
        await scene.clock.advance(by: .seconds(60))
        #expect(client.line.callCount(of: .note) == reads + 2)
        await client.service.close()
    }

    @Test(arguments: [OnceGuarantee.atMostOnce, .atLeastOnce])
    func `A due period outlasts a holder that has died, but not one that lives`(_ guarantee: OnceGuarantee) async throws
    {
        let scene = OnceScene()
        let clients = scene.clients(2)
        let (lock, holder) = (try clients[1].lock, try await clients[0].lock.acquire())
        let first = Task { try await lock.once(each: .day, guarantee: guarantee) { _ in 1 } }
        await scene.clock.advance(by: .seconds(35))
        #expect(try await first.value.busyHosts == ["web-1"])
        clients[0].line.cutOff()
        let second = Task { try await lock.once(each: .day, guarantee: guarantee) { _ in 2 } }
        await scene.clock.advance(by: .seconds(35))
        #expect(try await second.value == .ran(2))
        #expect(!holder.state.isValid)
    }

    /// As `dlock run` does it. A renewal every 10 s shows that the holder lives.
    @Test(arguments: [false, true])
    func `A watch tells a live holder of a period from a dead one`(_ dies: Bool) async throws {
        let scene = OnceScene()
        let clients = scene.clients(2)
        let lock = try clients[0].lock
        let work = Task { try await lock.once(each: .day) { _ in try await scene.clock.sleep(for: .seconds(900)) } }
        await scene.clock.advance(by: .seconds(1))
        if dies { clients[0].line.cutOff() }
        func start(timeout: Duration?) async throws -> OnceRun? {
            var options = OnceMarker.WaitOptions()
            (options.watchesHolder, options.timeout) = (true, timeout)
            let marker = try OnceMarker(clients[1].lock, OnceSchedule(each: .day, zone: "UTC"), .atMostOnce)
            guard case .done(let run) = try await marker.lock.awaitTurn(marker, timeout: timeout, options: options)
            else { return nil }
            return run
        }
        let error = await #expect(throws: LockError.self) { try await start(timeout: .zero) }
        #expect(error?.isConflict == true)
        let retry = Task { try await start(timeout: nil) }
        await scene.clock.advance(by: .seconds(5))
        #expect(try await clients[1].service.status(of: lock.name).waiters.isEmpty)
        await scene.clock.advance(by: .seconds(dies ? 26 : 7))
        let run = try #require(try await retry.value)
        #expect(run.isUnderWay == !dies && run.hasFailed == dies)
        work.cancel()
        await scene.clock.advance(by: .seconds(60))
    }

    @Test func `Without a time to go by, a holder lives once it has outlasted a lease`() {
        let start = ManualClock().now
        for remaining in [nil, .seconds(1)] as [Duration?] {
            var check = LifeCheck(leaseTime: .seconds(30))
            let proofs = (0...35).map { second in
                let now = start.advanced(by: .seconds(second))
                return check.provesLife(remaining: remaining, asked: now, answered: now)
            }
            #expect(proofs.firstIndex(of: true) == 35)
        }
    }

    @Test func `A job inside its own lock fails, also if its slot is done`() async throws {
        let scene = try JobServerScene()
        let lock = try scene.server().lock
        try await lock.once(in: "a") { _ in }
        try await lock.withLock { lease in
            let inner = try scene.server(inside: [OuterHold(name: lease.name, owner: lease.owner)]).lock
            for (job, holder) in [(lock, "this task"), (inner, "an enclosing dlock")] {
                let error = await #expect(throws: LockError.self) { try await job.once(in: "a") { _ in } }
                #expect(error?.description.contains("since \(holder) holds its lock") == true)
            }
        }
    }
}
