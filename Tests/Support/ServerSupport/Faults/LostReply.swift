import DistributedLocks
import TestSupport
import Testing

/// What a client does when a ``NetworkFault`` strikes its request. Every store has to survive each of these.
enum LostReply: CaseIterable, Sendable {
    /// It acquires a free lock.
    case acquire
    /// It asks for a free lock, and does not wait.
    case tryFree
    /// It asks for a busy lock, and does not wait.
    case tryBusy
    /// It releases a lock for which no claim waits.
    case release
    /// It releases a lock to a waiter.
    case handOver
    /// It leaves the queue, since its time is up.
    case withdrawal
    /// It reads the status of a held lock.
    case status

    fileprivate var request: RequestKind {
        switch self {
        case .acquire, .tryFree: .acquire
        case .tryBusy: .tryOfBusyLock
        case .release: .release
        case .handOver: .handOver
        case .withdrawal: .withdrawal
        case .status: .status
        }
    }
}

extension Scene {
    /// Lets a fault strike the first request of a step, and checks the outcome.
    func survive(_ fault: NetworkFault, in step: LostReply) async throws {
        try await survive(fault, in: step, Target.requests(step.request))
    }

    /// The same with the first request that matches.
    func survive(_ fault: NetworkFault, in step: LostReply, _ matches: @escaping Match) async throws {
        switch step {
        case .acquire: try await acquire(fault, matches)
        case .tryFree, .tryBusy: try await tryAcquire(fault, matches, isBusy: step == .tryBusy)
        case .release, .handOver: try await release(fault, matches, isAwaited: step == .handOver)
        case .withdrawal: try await withdraw(fault, matches)
        case .status: try await readStatus(fault, matches)
        }
    }

    private func acquire(_ fault: NetworkFault, _ matches: @escaping Match) async throws {
        let lease = try await fault.strike(in: self, matches) { try await lock.acquire(timeout: waitTimeout) }.get()
        #expect(lease.state == .held)
        #expect(try await remains().count == target.remainsPerHolder)
        #expect(try await otherLock.tryAcquire() == nil)
        try await finish(lease)
    }

    private func tryAcquire(_ fault: NetworkFault, _ matches: @escaping Match, isBusy: Bool) async throws {
        let obstacle = isBusy ? try await otherLock.acquire() : nil
        let outcome = try await fault.strike(in: self, matches) { try await lock.tryAcquire() }
        if fault.isLate {
            #expect(outcome.isUnreachable, "\(outcome)")
        } else {
            let lease = try outcome.get()
            #expect((lease == nil) == isBusy)
            await lease?.release()
        }
        try await waitUntilRemaining(isBusy ? 1 : 0)
        #expect(obstacle?.loss == nil)
        await obstacle?.release()
        try await expectHealthy(after: obstacle?.fencingToken)
    }

    private func release(_ fault: NetworkFault, _ matches: @escaping Match, isAwaited: Bool) async throws {
        let lease = try await lock.acquire()
        let waiter = isAwaited ? try await otherLock.queue() : nil
        let result = try await fault.strike(in: self, matches) { await lease.release() }.get()
        #expect(result == .released)
        guard let next = try await waiter?.value(after: lease) else {
            return try await expectHealthy(after: lease.fencingToken)
        }
        #expect(next.state == .held)
        // A repeated release must not release the lock of another owner.
        try await waitForSuccess(of: "an answer within the request timeout") {
            let rival = try await lock.tryAcquire()
            #expect(rival == nil)
        }
        try await finish(next)
    }

    private func withdraw(_ fault: NetworkFault, _ matches: @escaping Match) async throws {
        let obstacle = try await otherLock.acquire()
        let outcome = try await fault.strike(in: self, matches) { try await lock.acquire(timeout: .milliseconds(300)) }
        #expect(outcome.errorKind == "timedOut" || outcome.isUnreachable, "\(outcome)")
        try await waitUntilRemaining(1)
        try await obstacle.waitUntilConfirmed()
        await obstacle.release()
        try await expectHealthy(after: obstacle.fencingToken)
    }

    private func readStatus(_ fault: NetworkFault, _ matches: @escaping Match) async throws {
        let lease = try await otherLock.acquire()
        let outcome = try await fault.strike(in: self, matches) { try await service.status(of: Self.name) }
        // The request changes nothing, so it is repeated, unless its time has ended.
        #expect(outcome.isUnreachable == fault.isLate, "\(outcome)")
        #expect(fault.isLate || outcome.value?.holders.map(\.token) == [lease.fencingToken])
        try await retryUntil("an answer") {
            try await service.list().first?.holders.first?.token == lease.fencingToken
        }
        try await lease.waitUntilConfirmed()
        await lease.release()
        try await expectHealthy(after: lease.fencingToken)
    }
}
