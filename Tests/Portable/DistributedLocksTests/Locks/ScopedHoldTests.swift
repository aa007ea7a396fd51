import DistributedLocksTesting
import Testing

@testable import DistributedLocks

/// A body under a lock: cancelled on loss, released in every case, its error never hidden.
@Suite struct ScopedHoldTests {
    struct BodyError: Error, Equatable {}

    enum Body: CaseIterable { case returns, throwsItsError, throwsCancellation }

    struct Case: CustomTestStringConvertible {
        let body: Body
        let isLost: Bool
        let isCancelled: Bool

        var testDescription: String { "\(body), lost: \(isLost), cancelled: \(isCancelled)" }

        static let all = Body.allCases.flatMap { body in
            [false, true].flatMap { isLost in
                [false, true].map { Case(body: body, isLost: isLost, isCancelled: $0) }
            }
        }
    }

    @TaskLocal static var context = ""

    let scene = ServiceScene()
    var store: ScriptedStore { scene.store }
    var clock: ManualClock { scene.clock }

    @Test(arguments: Case.all)
    func `Each outcome of a body, with and without loss and cancellation, has its result`(_ test: Case) async throws {
        let signal = store.signalLosses()
        let lock = try scene.lock()
        let began = Gate()
        let go = Gate()
        let sawCancellation = Recorder<Bool>()
        let work = Task {
            try await lock.withLock { _ in
                began.open()
                await go.pass()
                // The body may have begun before it could be cancelled.
                if test.isLost || test.isCancelled { await scene.clock.settle { Task.isCancelled } }
                sawCancellation.add(Task.isCancelled)
                switch test.body {
                case .returns: return "done"
                case .throwsItsError: throw BodyError()
                case .throwsCancellation: throw CancellationError()
                }
            }
        }
        await began.pass()
        if test.isLost { signal.raise(.revoked) }
        if test.isCancelled { work.cancel() }
        go.open()
        let result = await work.result
        #expect(sawCancellation.all == [test.isLost || test.isCancelled])
        switch (test.body, test.isLost, test.isCancelled) {
        case (.returns, false, _):
            #expect(try result.get() == "done")
        case (.returns, true, _), (.throwsCancellation, true, false):
            #expect(throws: LockError.lost(lock.name, .revoked)) { try result.get() }
        case (.throwsItsError, _, _):
            #expect(throws: BodyError()) { try result.get() }
        case (.throwsCancellation, _, _):
            #expect(throws: CancellationError.self) { try result.get() }
        }
        #expect(store.released.count == (test.isLost ? 0 : 1))
    }

    @Test func `The body is cancelled before the store can give the lock to another holder`() async throws {
        store.answerRenewals(.unknown(store.unreachable))
        let lock = try scene.lock()
        let cancelledAt = Recorder<LeaseClock.Instant>()
        let clock = scene.clock
        let work = Task {
            try await lock.withLock { _ in
                try await withTaskCancellationHandler {
                    try await clock.leaseClock.sleep(for: .seconds(1_000))
                } onCancel: {
                    cancelledAt.add(clock.now)
                }
            }
        }
        await clock.settle { clock.sleeperCount == 2 }
        while cancelledAt.count == 0, clock.now < .at(60) {
            await scene.settle()
            if let next = clock.nextDeadline { clock.jump(to: next) }
            await scene.settle()
        }
        await #expect(throws: LockError.lost(lock.name, .expired)) { try await work.value }
        #expect(cancelledAt.all == [.at(29.698)])
    }

    @Test func `A body that computes without ever suspending is cancelled too`() async throws {
        let signal = store.signalLosses()
        let lock = try scene.lock()
        await #expect(throws: LockError.lost(lock.name, .revoked)) {
            try await lock.withLock { _ in
                signal.raise(.revoked)
                var waitLimit = 50_000_000
                while !Task.isCancelled, waitLimit > 0 { waitLimit -= 1 }
                #expect(Task.isCancelled)
            }
        }
    }

    @Test func `A body that ignores its cancellation ends with the loss, by the clock`() async throws {
        store.answerRenewals(.unknown(store.unreachable))
        let lock = try scene.lock()
        await #expect(throws: LockError.lost(lock.name, .expired)) {
            try await lock.withLock { [clock] _ in clock.jump(to: .at(30)) }
        }
    }

    @Test func `A loss that is found at the release is thrown`() async throws {
        store.onRelease { _ in .notFound }
        let lock = try scene.lock()
        await #expect(throws: LockError.lost(lock.name, .removed)) { try await lock.withLock { _ in } }
    }

    @Test func `Releasing inside the body is the body's own decision`() async throws {
        let text = try await scene.lock().withLock { lease in
            await lease.release()
            return lease.state == .released ? "released" : "held"
        }
        #expect(text == "released")
        #expect(store.released.count == 1)
    }

    @Test func `A release that is not confirmed does not hide the result`() async throws {
        let gate = store.stallReleases()
        let lock = try scene.lock()
        let work = Task { try await lock.withLock { _ in 7 } }
        await scene.expectTimer(at: 5) { store.released.count == 1 }
        clock.jump(to: .at(5))
        #expect(try await work.value == 7)
        gate.open()
    }

    @Test func `The body sees the task-local values of its caller`() async throws {
        let seen = try await Self.$context.withValue("mine") {
            try await scene.lock().withLock { _ in Self.context }
        }
        #expect(seen == "mine")
    }

    @MainActor
    @Test func `A body on the main actor stays there`() async throws {
        var count = 0
        try await scene.lock().withLock { _ in
            MainActor.assertIsolated()
            count += 1
        }
        #expect(count == 1)
    }

    actor Account {
        private(set) var balance = 0

        func deposit(under lock: DistributedLock) async throws {
            try await lock.withLock { _ in
                self.assertIsolated()
                self.balance += 1
            }
            _ = try await lock.withLockIfAvailable { _ in self.balance += 1 }
        }
    }

    @Test func `A body on an actor stays there`() async throws {
        let account = Account()
        try await account.deposit(under: scene.lock())
        #expect(await account.balance == 2)
    }
}
