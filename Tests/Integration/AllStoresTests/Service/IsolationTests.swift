import Dispatch
import DistributedLocks
import LockStores
import Testing

@testable import ServerSupport

/// Swift 6.3.1 drops some hops back to an actor, partly only when it optimizes: scripts/optimized runs these too.
@Suite(.timeLimit(.minutes(10))) struct IsolationTests {
    @Test(arguments: [nil] + TestedStore.allCases)
    func `Callers and their bodies stay on their actor`(_ store: TestedStore?) async throws {
        func check(_ url: String) async throws {
            let locks = try LockService(url: url)
            #expect(try await Task { try await Bank().run(locks) }.value == [])
            await locks.close()
        }
        if let store { try await store.withURL(ClientOptions(), check) } else { try await check("memory:") }
    }
}

private final class QueueExecutor: SerialExecutor {
    static let key = DispatchSpecificKey<Bool>()
    private let queue = DispatchQueue(label: "actor")

    init() { queue.setSpecific(key: Self.key, value: true) }

    func enqueue(_ job: UnownedJob) { queue.async { job.runSynchronously(on: self.asUnownedSerialExecutor()) } }
}

private actor Bank {
    private let executor = QueueExecutor()
    private let ledger = Ledger()

    nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }

    /// Returns the lines that ran off the actor.
    func run(_ locks: LockService) async throws -> [Int] {
        try await ledger.runBodies(locks)
        let (busy, free, soon) = (try locks.lock("busy"), try locks.lock("free"), Duration.milliseconds(20))
        let held = try await busy.acquire()
        ledger.check()
        try? await busy.withLock(timeout: soon) { _ in }
        ledger.check()
        try? await free.withLock { _ in throw CancellationError() }
        ledger.check()
        try? await free.withLockInCurrentTask { _ in throw CancellationError() }
        ledger.check()
        try? await locks.lock(all: ["a", "busy"]).withLock(timeout: soon) { _ in }
        ledger.check()
        try? await locks.pool("busy", of: [0]).withResource(timeout: soon) { _, _ in }
        ledger.check()
        try await locks.election("free").lead { _ in }
        ledger.check()
        try await free.once(in: "slot") { _ in }
        ledger.check()
        if let lease = try? await held.detach() { try await locks.withLease(lease) { _ in } }
        ledger.check()
        await held.release()
        ledger.check()
        withUnsafeCurrentTask { $0?.cancel() }
        _ = try? await free.acquire()
        ledger.check()
        _ = try? await locks.status(of: "busy")
        ledger.check()
        await locks.close()
        ledger.check()
        return ledger.escapes
    }
}

/// Not `Sendable`, and not isolated itself: its methods run on the actor of their caller.
private final class Ledger {
    private(set) var escapes: [Int] = []

    func check(line: Int = #line) {
        if DispatchQueue.getSpecific(key: QueueExecutor.key) == nil { escapes.append(line) }
    }

    func runBodies(_ locks: LockService) async throws {
        let lock = try locks.lock("a", options: LockOptions(reentrant: true))
        try await lock.withLockInCurrentTask { _ in
            check()
            await MainActor.run {}
            check()
            try await lock.withLockInCurrentTask { _ in check() }
        }
        try await locks.readWriteLock("a").withReadLockInCurrentTask { _ in check() }
        try await locks.readWriteLock("a").withWriteLockInCurrentTask { _ in check() }
        try await locks.semaphore("s", permits: 2).withPermitInCurrentTask { _ in check() }
        try await locks.lock(all: ["a", "b"]).withLockInCurrentTask { _ in check() }
        try await locks.pool("p", of: [0]).withResourceInCurrentTask { _, _ in check() }
        check()
    }
}
