import DistributedLocks
import DistributedLocksTesting
import HistoryChecking
import TestSupport
import Testing

@Suite struct LockHistoryTests {
    @Test func `A history of leases on a store in memory is without violations, and has a timeline`()
        async throws
    {
        let clock = ManualClock()
        let service = LockService(MemoryStore(clock: clock.leaseClock))
        let history = LockHistory(LockPromises(isFIFO: true, livenessLimit: .seconds(1)), clock: service.clock)
        for _ in 0..<3 {
            let id = history.ask(process: "p", name: "job", .none)
            let lease = try #require(try await service.lock("job").tryAcquire())
            history.grant(id, lease)
            history.release(id)
            await lease.release()
            history.record(.released(id))
        }
        history.record(.faultsEnded)
        history.finish()
        #expect(history.violations.isEmpty)
        #expect(history.grants == 3)
        #expect(history.events.count == 13)
        #expect(history.timeline.hasPrefix("0.0 ms  #1: p requests job, exclusive, without waiting\n"))
        await service.close()
    }

    @Test func `A lease that was lost counts as lost before the next one is granted`() async throws {
        let service = LockService(MemoryStore())
        let history = LockHistory(clock: service.clock)
        let ids = (0..<2).map { _ in history.ask(process: "p", name: "job") }
        let first = try await service.lock("job").acquire()
        history.grant(ids[0], first)
        _ = try await service.forceRelease("job")
        let second = try await service.lock("job").acquire()
        history.grant(ids[1], second)
        history.release(ids[0])
        history.finish()
        #expect(history.violations.isEmpty, "\(history.timeline)")
        #expect(history.events.map(\.kind).contains { if case .lost(ids[0], _) = $0 { true } else { false } })
        await service.close()
    }

    @Test func `Two leases that are valid at the same time are a violation`() async throws {
        let services = [LockService(MemoryStore()), LockService(MemoryStore())]
        let history = LockHistory()
        for service in services {
            let id = history.ask(process: "p", name: "job")
            history.grant(id, try await service.lock("job").acquire())
        }
        #expect(history.violations.map(\.promise) == [.exclusion, .tokens])
        for service in services { await service.close() }
    }
}
