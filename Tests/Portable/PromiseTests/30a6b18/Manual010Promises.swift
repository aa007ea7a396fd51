import DistributedLocks
import DistributedLocksTesting
import Testing

/// The Swift code of the manual at 30a6b18 (0.1.0), where it uses more than that of 712338d. Do not change it.
@Suite struct Manual010Promises {
    private let calls = Recorder<String>()

    private func send() async throws { calls.add("sent") }

    private func runNightlyJob() async throws { calls.add("ran") }

    private func print(_ line: String) { calls.add(line) }

    /// Only compiled, since it sleeps. It needs no `import FileLocks`.
    func firstProgram() async throws {
        let locks = LockService(try FileStore(directory: FileStore.defaultDirectory()))

        try await locks.lock("report").withLock { lease in
            print("has the lock, with token \(lease.fencingToken)")
            try await Task.sleep(for: .seconds(10))
        }
    }

    @Test func `A second run in a period learns that the first has ended`() async throws {
        let locks = LockService(MemoryStore(clock: ManualClock().leaseClock))
        for _ in 0..<2 {
            let result = try await locks.lock("nightly").once(per: .seconds(86_400)) { _ in try await runNightlyJob() }
            switch result {
            case .ran: print("done")
            case .alreadyDone(let run): print(run.isUnderWay ? "still running: \(run)" : "done by \(run)")
            case .busy(let contention): print("still running: \(contention.holders)")
            }
        }
        #expect(calls.all.map { $0.prefix(7) } == ["ran", "done", "done by"])
    }

    @Test func `Two services share a memory store`() async throws {
        func sendReport(_ locks: LockService) async throws -> Bool {
            try await locks.lock("report").withLockIfAvailable { _ in try await send() } != nil
        }

        let store = MemoryStore()
        let mine = LockService(store)
        let others = LockService(store)  // another client of the same store

        let lease = try await others.lock("report").acquire()
        #expect(try await sendReport(mine) == false)  // the lock is busy
        await lease.release()
        #expect(try await sendReport(mine))
        #expect(calls.all == ["sent"])
    }
}
