import DistributedLocks
import Synchronization

extension StoreConformance {
    static let services = [
        ConformanceCheck(
            "services.release",
            "a scoped lock is released when its body returns, throws or is cancelled"
        ) { scene in
            struct Mishap: Error {}
            let services = scene.services
            let lock = try services[0].lock(scene.name.text)
            scene.journal.step = "a scoped lock is released"
            let value = try await lock.withLock { lease in lease.fencingToken }
            try scene.expect(value.rawValue > 0, "a body's result is returned", seen: "\(value)")
            try await scene.expectIdle("nothing is left when a body has returned")
            do {
                try await lock.withLock { _ in throw Mishap() }
                throw scene.failure("a body's error is thrown", seen: "nothing was thrown")
            } catch is Mishap {}
            try await scene.expectIdle("nothing is left when a body has thrown")
            let clock = scene.clock
            let far = clock.now.advanced(by: scene.longTTL * 100)
            let running = Task { try await lock.withLock { _ in try await clock.sleep(until: far) } }
            try await scene.eventually("a body runs while its lock is held") {
                try await scene.client(0).status(of: scene.name).holders.count == 1
            }
            running.cancel()
            scene.journal.step = "a cancelled body ends"
            guard case .failure(let error) = await running.result, error is CancellationError else {
                throw scene.failure("a cancelled body's error is thrown", seen: "not so")
            }
            try await scene.expectIdle("nothing is left when a body was cancelled")
            try await scene.take(scene.claim(), on: 1)
        },
        ConformanceCheck(
            "services.cancelledWait",
            "a cancelled acquire leaves nothing, and the turn passes on"
        ) { scene in
            let services = scene.services
            let lease = try await services[0].lock(scene.name.text).acquire()
            for round in 0..<scene.fixture.rounds {
                let lock = try services[round % services.count].lock(scene.name.text)
                let ends = Recorder<Bool>()
                let waiter = Task {
                    defer { ends.add(true) }
                    try await lock.withLock { _ in }
                }
                // In the other rounds, the cancellation may always come before the request.
                if round == 0 { try await waitsInLine(scene) { !ends.all.isEmpty } }
                for _ in 0..<(round % 9) { await Task.yield() }
                waiter.cancel()
                scene.journal.step = "a cancelled acquire ends"
                guard case .failure(let error) = await waiter.result, error is CancellationError else {
                    throw scene.failure("a cancelled acquire throws CancellationError", seen: "not so")
                }
            }
            let waiters = try await scene.status().waiters.count
            try scene.expect(waiters == 0, "a cancelled acquire leaves nothing", seen: "\(waiters) waiters")
            await lease.release()
            try await scene.expectIdle("nothing is left when all is done")
        },
        ConformanceCheck(
            "services.timeout",
            "an acquire that times out throws timedOut, or busy if it had none, and leaves nothing"
        ) { scene in
            let services = scene.services
            let lease = try await services[0].lock(scene.name.text).acquire()
            let lock = try services[services.count - 1].lock(scene.name.text)
            let ends = Recorder<Bool>()
            let timeout = scene.scaled(.milliseconds(100))
            let waiter = Task {
                defer { ends.add(true) }
                return try await lock.acquire(timeout: timeout)
            }
            try await waitsInLine(scene) { !ends.all.isEmpty }
            try await scene.advance(by: timeout)
            scene.journal.step = "an acquire ends at its timeout"
            let result = await waiter.result
            guard case .failure(LockError.timedOut) = result else {
                await lease.release()
                try scene.repeatIfUnanswered(result)
                throw scene.failure("it throws LockError.timedOut", seen: "\(result)")
            }
            let refused = try await lock.tryAcquire()
            try scene.expect(refused == nil, "a request that does not wait returns nil", seen: "a lease")
            await lease.release()
            try await scene.expectIdle("nothing is left when all is done")
        },
        ConformanceCheck(
            "services.crowd",
            "bodies of many tasks of several services never overlap, and their tokens increase"
        ) { scene in
            let services = scene.services
            let gauge = Gauge()
            scene.journal.step = "every waiter is granted the name"
            try await withThrowingTaskGroup(of: Void.self) { group in
                for number in 0..<(2 * scene.clients.count) {
                    let lock = try services[number % scene.clients.count].lock(scene.name.text)
                    group.addTask {
                        for _ in 0..<5 { try await lock.withLock { await gauge.visit(with: $0.fencingToken) } }
                    }
                }
                try await group.waitForAll()
            }
            try scene.expect(gauge.highest == 1, "one body at a time", seen: "\(gauge.highest) at a time")
            let tokens = gauge.tokens.all
            try scene.expect(zip(tokens, tokens.dropFirst()).allSatisfy(<), "tokens increase", seen: "\(tokens)")
            try await scene.expectIdle("nothing is left when all is done")
        },
        ConformanceCheck(
            "services.deadlock",
            "two tasks that each hold a lock and wait for the other's are reported as a deadlock",
            if: .fifo
        ) { scene in
            let reports = Recorder<LockName>()
            var configuration = LockConfiguration()
            configuration.onDeadlock = { name, _ in reports.add(name) }
            let services = [scene.client(0), scene.client(1)].map { LockService($0, configuration: configuration) }
            let names = try [scene.name("-a"), scene.name("-b")]
            let tasks = [0, 1].map { number in
                Task {
                    try await services[number].lock(names[number]).withLock { _ in
                        try await scene.eventually("both tasks hold a lock") {
                            try await services[number].status(of: names[1 - number]).holders.count == 1
                        }
                        // Without a timeout, one of the two would give up.
                        try await services[number].lock(names[1 - number]).withLock(timeout: .seconds(3_600)) { _ in }
                    }
                }
            }
            while reports.all.count < 2 {
                scene.journal.step = "two tasks that wait for each other get a report of the deadlock"
                try await scene.advance(by: .milliseconds(200))
                try await scene.observe()
            }
            for task in tasks { task.cancel() }
            for task in tasks { _ = await task.result }
            try scene.expect(Set(reports.all) == Set(names), "each task gets one report", seen: "\(reports.all)")
        },
        ConformanceCheck(
            "services.unsupported",
            "a capability that a store does not claim is refused before a request is sent",
            modes: []
        ) { scene in
            let modest = ModestStore(scene.client(0))
            let service = LockService(modest)
            let text = scene.name.text
            let calls: [@Sendable () async throws -> Void] = [
                { _ = try await service.lock(text).tryAcquire() },
                { _ = try await service.readWriteLock(text).read.tryAcquire() },
                { _ = try await service.semaphore(text, permits: 2).permit.tryAcquire() },
                { _ = try await service.list() },
                { _ = try await service.forceRelease(text) },
            ]
            for (number, call) in calls.enumerated() {
                do {
                    try await call()
                    throw scene.failure("LockError.unsupported", seen: "call \(number) did not throw")
                } catch LockError.unsupported {}
            }
            try scene.expect(modest.calls == 0, "nothing is sent", seen: "\(modest.calls) requests")
        },
    ]

    private static func waitsInLine(_ scene: Scene, orHasEnded hasEnded: () -> Bool) async throws {
        guard scene.capabilities.ordering == .fifo else { return try await scene.observe() }
        try await scene.eventually("an acquire that has to wait shows up among the waiters") {
            try await scene.client(0).status(of: scene.name).waiters.count == 1 || hasEnded()
        }
    }
}

/// A store without any capability, which counts the requests that it gets all the same.
private final class ModestStore: LockStore {
    let clock: LeaseClock
    let label: String
    let capabilities: StoreCapabilities
    private let base: any LockStore
    private let count = Mutex(0)

    init(_ base: any LockStore) {
        self.base = base
        clock = base.clock
        label = base.label
        var capabilities = base.capabilities
        capabilities.modes = []
        capabilities.listsNames = false
        capabilities.forcesRelease = false
        capabilities.releasesLater = false
        capabilities.keepsNotes = false
        self.capabilities = capabilities
    }

    var calls: Int { count.withLock { $0 } }

    func acquire(_ request: LockRequest) async throws -> Acquisition {
        count.withLock { $0 += 1 }
        return try await base.acquire(request)
    }

    func release(_ claim: LockClaim) async throws -> ClaimRemoval {
        count.withLock { $0 += 1 }
        return try await base.release(claim)
    }

    func status(of name: LockName) async throws -> LockStatus { try await base.status(of: name) }

    func list() async throws -> [LockStatus] {
        count.withLock { $0 += 1 }
        return try await base.list()
    }

    func forceRelease(_ name: LockName, from condition: HolderCondition) async throws -> [Holder] {
        count.withLock { $0 += 1 }
        return try await base.forceRelease(name, from: condition)
    }

    func close() async {}
}
