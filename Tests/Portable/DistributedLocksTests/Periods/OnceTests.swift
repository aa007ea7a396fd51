import DistributedLocksTesting
import Testing

@testable import DistributedLocks

/// Work that runs once in a slot: by which client, and after an error, a crash or a lost reply.
@Suite struct OnceTests {
    struct BodyError: Error {}

    let scene = OnceScene()
    let clients: [OnceScene.Client]
    var client: OnceScene.Client { clients[0] }

    init() {
        clients = scene.clients(2)
    }

    /// Begins work of the first client in a slot, which goes on when the gate is open.
    private func begin(in slot: String) async throws -> (work: Task<OnceResult<Void>, any Error>, go: Gate) {
        let (lock, began, go) = (try client.lock, Gate(), Gate())
        let work = Task {
            try await lock.once(in: slot) { _ in
                began.open()
                await go.pass()
            }
        }
        await began.pass()
        return (work, go)
    }

    private func minute(_ client: OnceScene.Client, _ guarantee: OnceGuarantee = .atMostOnce) async throws
        -> OnceResult<Int>
    {
        try await client.lock.once(per: .seconds(60), guarantee: guarantee, timeout: .zero) { _ in 1 }
    }

    private func time(_ seconds: Int64) -> UnixTime { UnixTime(microseconds: OnceScene.start + seconds * 1_000_000) }

    /// A run in the period that begins so many seconds after the start of the scene, which ended at once.
    private func run(_ number: Int, in seconds: Int64, began: Int64? = nil, code: Int32 = 0) -> OnceRun {
        let began = time(began ?? seconds)
        let holder = Holder(host: "web-\(number)", processID: Int32(number))
        var run = OnceRun(slot: .period(time(seconds)), began: began, holder: holder)
        run.end = OnceRun.End(time: began, code: code)
        return run
    }

    @Test func `The first call in a period runs, all others learn which one it was`() async throws {
        #expect(try await minute(clients[0]) == .ran(1))
        await scene.clock.advance(by: .seconds(59))
        for client in clients { #expect(try await minute(client) == .alreadyDone(run(1, in: 0))) }
        await scene.clock.advance(by: .seconds(3))
        #expect(try await minute(clients[1]) == .ran(1))
        #expect(try await minute(clients[0]) == .alreadyDone(run(2, in: 60, began: 62)))
    }

    @Test func `Ten clients whose clocks are a minute apart run the work of each period once`() async throws {
        let runs = Recorder<Int64>()
        let clients = scene.clients(10, apart: 6)
        for _ in 0..<100 {
            try await withThrowingTaskGroup(of: Void.self) { group in
                for client in clients {
                    let lock = try client.lock
                    group.addTask { [scene] in
                        _ = try await lock.once(per: .seconds(60)) { _ in
                            runs.add((scene.now.microseconds - OnceScene.start) / 60_000_000)
                        }
                    }
                }
                try await group.waitForAll()
            }
            await scene.clock.advance(by: .seconds(17))
        }
        // The last calls were made after 99 · 17 s.
        #expect(runs.all == Array(0...28))
    }

    @Test func `A call that finds the period done asks for no lock`() async throws {
        _ = try await minute(clients[1])
        #expect(try await minute(client).earlierRun != nil)
        #expect(client.line.callCount(of: .acquire) == 0 && client.line.callCount(of: .writeNote) == 0)
    }

    @Test func `Work that fails is repeated only if it has to be done at least once`() async throws {
        for (guarantee, seconds) in [(OnceGuarantee.atMostOnce, Int64(0)), (.atLeastOnce, 60)] {
            let lock = try clients[0].lock
            await #expect(throws: BodyError.self) {
                try await lock.once(per: .seconds(60), guarantee: guarantee) { _ in throw BodyError() }
            }
            let next = try await minute(clients[1], guarantee)
            #expect(next == (guarantee == .atMostOnce ? .alreadyDone(run(1, in: seconds, code: 1)) : .ran(1)))
            await scene.clock.advance(by: .seconds(60))
        }
    }

    @Test(arguments: [OnceGuarantee.atMostOnce, .atLeastOnce])
    func `Work that a crash has interrupted is repeated only if it has to be done at least once`(
        _ guarantee: OnceGuarantee
    ) async throws {
        let (lock, clock) = (try clients[0].lock, scene.clock)
        let began = Gate()
        let work = Task {
            try await lock.once(per: .seconds(3_600), guarantee: guarantee) { _ in
                began.open()
                try await clock.sleep(for: .seconds(1_000))
            }
        }
        await began.pass()
        clients[0].line.cutOff()
        func attempt() async throws -> OnceResult<Int> {
            try await clients[1].lock.once(per: .seconds(3_600), guarantee: guarantee, timeout: .zero) { _ in 2 }
        }
        if guarantee == .atLeastOnce {
            #expect(try await attempt().busyHosts == ["web-1"], "the lease of a crashed client lasts for a while")
        }
        await clock.advance(by: .seconds(40))
        await #expect(throws: LockError.lost(lock.name, .expired)) { _ = try await work.value }
        var interrupted = run(1, in: 0)
        (interrupted.end, interrupted.isInterrupted) = (nil, true)
        #expect(try await attempt() == (guarantee == .atMostOnce ? .alreadyDone(interrupted) : .ran(2)))
    }

    @Test(arguments: [OnceGuarantee.atMostOnce, .atLeastOnce])
    func `Begun is not done: a late call of a named slot waits for the end`(_ guarantee: OnceGuarantee) async throws {
        let (work, go) = try await begin(in: "v42")
        let lock = try clients[1].lock
        let late = Task { try await lock.once(in: "v42", guarantee: guarantee) { _ in }.earlierRun }
        await scene.clock.advance(by: .seconds(500))
        let run = try await lock.lastRun()
        #expect(run?.isUnderWay == true && run?.end == nil && run?.began == time(0))
        let error = await #expect(throws: LockError.self) {
            try await lock.once(in: "v42", guarantee: guarantee, timeout: .zero) { _ in }
        }
        #expect(error?.isConflict == true)
        go.open()
        _ = try await work.value
        #expect(try await late.value?.end == OnceRun.End(time: time(500), code: 0))
    }

    @Test func `A run that ends between two questions of a late call is not taken for interrupted`() async throws {
        let (work, go) = try await begin(in: "v42")
        try clients[1].line.inject(.delayedRequest(.seconds(1)), into: .status)
        let late = try clients[1].lock
        let asking = Task { try await late.lastRun() }
        #expect(await scene.clock.settle { clients[1].line.callCount(of: .status) == 1 })
        go.open()
        _ = try await work.value
        await scene.clock.advance(by: .seconds(1))
        #expect(try await asking.value?.end == OnceRun.End(time: time(0), code: 0))
    }

    @Test func `Work that was done without the lock is reported as not marked`() async throws {
        let (lock, other) = (try clients[0].lock, clients[1].service)
        let slot = run(1, in: 0).slot
        await #expect(throws: OnceMarkError(name: lock.name, slot: slot, reason: .lost(lock.name, .revoked))) {
            try await lock.once(per: .seconds(60), guarantee: .atLeastOnce) { lease in
                _ = try await other.forceRelease(lease.name)
            }
        }
        #expect(try await minute(clients[1], .atLeastOnce) == .ran(1))
    }

    @Test func `No work begins while it is not known whether the period is marked, and a mark is taken back`()
        async throws
    {
        #expect(try await minute(clients[1]) == .ran(1))
        await scene.clock.advance(by: .seconds(60))
        try clients[0].line.inject(.lostReply, .refusal(.storeFailed(store: "", reason: "full")), into: .writeNote)
        await #expect(throws: LockError.self) { try await minute(clients[0]) }
        // The note has the run before again.
        #expect(try await clients[0].lock.lastRun() == run(2, in: 0))
        #expect(try await minute(clients[1]) == .ran(1))
        await scene.clock.advance(by: .seconds(60))
        try clients[0].line.inject(.refusal(.storeFailed(store: "", reason: "full")), into: .writeNote)
        await #expect(throws: OnceMarkError.self) { try await minute(clients[0], .atLeastOnce) }
        #expect(try await minute(clients[1], .atLeastOnce) == .ran(1))
    }

    @Test func `Work that has ended is marked although its caller was cancelled`() async throws {
        let lock = try clients[0].lock
        let (began, go) = (Gate(), Gate())
        let work = Task {
            try await lock.once(per: .seconds(60), guarantee: .atLeastOnce) { _ in
                began.open()
                await go.pass()
                return 1
            }
        }
        await began.pass()
        work.cancel()
        go.open()
        #expect(try await work.value == .ran(1))
        #expect(try await minute(clients[1], .atLeastOnce) == .alreadyDone(run(1, in: 0)))
    }

    @Test func `Periods that had their run do not get another one when the clock is set back`() async throws {
        await scene.clock.advance(by: .seconds(120))
        #expect(try await minute(client) == .ran(1))
        scene.setClock(by: -90)
        for _ in 0..<9 {
            #expect(try await minute(client) == .alreadyDone(run(1, in: 120)))
            await scene.clock.advance(by: .seconds(15))
        }
        await scene.clock.advance(by: .seconds(15))
        #expect(try await minute(client) == .ran(1))
    }

    @Test func `Two slots that are named in turn have one run each`() async throws {
        var runs: [String] = []
        for _ in 0..<4 {
            for (client, slot) in zip(clients, ["2026-11-27", "2026-11-28"]) {
                if case .ran(let slot) = try await client.lock.once(in: slot, { _ in slot }) { runs.append(slot) }
            }
        }
        #expect(runs == ["2026-11-27", "2026-11-28"])
        // A run that could not begin does not make the lock forget them.
        try clients[0].line.inject(.lostReply, .refusal(.storeFailed(store: "", reason: "full")), into: .writeNote)
        await #expect(throws: LockError.self) { try await clients[0].lock.once(in: "2026-11-29") { _ in } }
        for slot in runs { #expect(try await client.lock.once(in: slot) { _ in }.earlierRun != nil, "\(slot)") }
    }

    @Test func `Machines whose clocks start a job a moment early and late have one run each day`() async throws {
        let starts = Recorder<UnixTime>()
        await scene.clock.advance(by: .seconds(86_400) - .milliseconds(350))
        for _ in 0..<4 {
            let lock = try clients[0].lock
            let early = Task { try await lock.once(per: .seconds(86_400)) { _ in starts.add(scene.now) } }
            await scene.clock.advance(by: .milliseconds(700))
            _ = try await early.value
            try await clients[1].lock.once(per: .seconds(86_400)) { _ in starts.add(scene.now) }
            await scene.clock.advance(by: .seconds(86_400) - .milliseconds(700))
        }
        #expect(starts.all == (1...4).map { time($0 * 86_400) })
    }

    @Test func `A run while the clock was years ahead is pointed out, and can be forgotten`() async throws {
        scene.setClock(by: 300_000_000)
        #expect(try await minute(client) == .ran(1))
        scene.setClock(by: -300_000_000)
        let error = await #expect(throws: LockError.self) { try await minute(client) }
        #expect("\(error as Any)".contains("3472 d ahead of the store's clock"), "\(error as Any)")
        try await client.lock.forgetRuns()
        #expect(try await client.lock.lastRun() == nil)
        #expect(try await minute(client) == .ran(1))
        #expect(try await minute(client) == .alreadyDone(run(1, in: 0)))
    }

    @Test func `lastRun asks for an upgrade if a newer version has recorded the run`() async throws {
        let lock = try client.lock
        try await lock.withLock { lease in
            let note = Array("dlock-once 2\n".utf8)
            let isWritten = try await client.line.writeNote(note, under: lease.record.claim, keptFor: .seconds(60))
            #expect(isWritten)
        }
        let error = await #expect(throws: LockError.self) { try await lock.lastRun() }
        #expect(error?.description.contains("upgrade this program") == true)
    }

    /// Starts a call of the first client, and takes its lock away just before its note reaches the store.
    private func removingLockBeforeNote(_ call: @escaping @Sendable (DistributedLock) async throws -> Void) async throws
    {
        let (lock, line) = (try client.lock, client.line)
        try line.inject(.stalledRequest, into: .writeNote)
        let task = Task { try await call(lock) }
        #expect(await scene.clock.settle { line.stalledCount == 1 })
        let owner = try #require(try await line.base.status(of: lock.name).holders.first?.owner)
        _ = try await line.base.release(LockClaim(name: lock.name, mode: .exclusive, owner: owner))
        line.resume()
        try await task.value
    }

    @Test func `At-most-once work does not begin if its lock is gone when the slot is marked`() async throws {
        let runs = Recorder<Void>()
        await #expect(throws: LockError.lost(try client.lock.name, .removed)) {
            try await removingLockBeforeNote { lock in
                _ = try await lock.once(in: "a", guarantee: .atMostOnce) { _ in runs.add(()) }
            }
        }
        #expect(runs.count == 0)
        #expect(try await client.lock.lastRun() == nil)
    }

    @Test func `forgetRuns reports the loss of its lock, and forgets nothing`() async throws {
        _ = try await client.lock.once(in: "a") { _ in }
        await #expect(throws: LockError.lost(try client.lock.name, .removed)) {
            try await removingLockBeforeNote { try await $0.forgetRuns() }
        }
        #expect(try await client.lock.lastRun()?.slot == .named("a"))
    }

    @Test func `holdAtLeast is for work, not for a call that finds the slot done`() async throws {
        let options = LockOptions(holdAtLeast: .seconds(600))
        let lock = try clients[1].service.lock("nightly", options: options)
        let lease = try await clients[0].lock.acquire()
        let waiting = Task { try await lock.once(in: "a", guarantee: .atLeastOnce, timeout: nil) { _ in } }
        try await scene.clock.settle { try await clients[1].service.status(of: lock.name).waiters.count == 1 }
        let note = OnceNote(OnceRun(slot: .named("a"), began: scene.now, holder: Holder()), after: nil).bytes
        #expect(try await clients[0].line.writeNote(note, under: lease.record.claim, keptFor: .seconds(1)))
        await lease.release()
        #expect(try await waiting.value.earlierRun != nil)
        #expect(try await clients[0].service.status(of: lock.name).holders.isEmpty)
        _ = try await lock.once(in: "b") { _ in }
        #expect(try await clients[0].service.status(of: lock.name).holders.count == 1)
    }

    @Test func `Named slots have one run each, one after the other`() async throws {
        for slot in ["2026-11-27", "2026-11-28"] {
            #expect(try await clients[0].lock.once(in: slot) { _ in slot } == .ran(slot))
            let run = try await clients[1].lock.once(in: slot) { _ in slot }.earlierRun
            #expect(run?.slot == .named(slot) && run?.holder.host == "web-1")
        }
    }

    @Test func `A call waits for a held lock only if it may wait`() async throws {
        let lease = try await clients[0].lock.acquire()
        #expect(try await minute(clients[1]).busyHosts == ["web-1"])
        let lock = try clients[1].lock
        let expiring = Task { try await lock.once(per: .seconds(60), timeout: .seconds(5)) { _ in 1 } }
        try await scene.clock.settle { try await clients[1].service.status(of: lock.name).waiters.count == 1 }
        await scene.clock.advance(by: .seconds(6))
        #expect(try await expiring.value.busyHosts != nil)
        let waiting = Task { try await lock.once(per: .seconds(60), timeout: nil) { _ in 1 } }
        await lease.release()
        #expect(try await waiting.value == .ran(1))
    }

    @Test func `A note that is none of a run stops only work that must not be done twice`() async throws {
        let lease = try await client.lock.acquire()
        let claim = LockClaim(name: lease.name, mode: .exclusive, owner: lease.owner)
        for (note, problem) in [("dlock-once 2\nslots a b", "upgrade this program"), ("?", "not one of its last run")] {
            #expect(try await client.line.writeNote(Array(note.utf8), under: claim, keptFor: .seconds(1)))
            let error = await #expect(throws: LockError.self) { try await minute(client) }
            #expect("\(error as Any)".contains(problem), "\(error as Any)")
        }
        await lease.release()
        #expect(try await minute(client, .atLeastOnce) == .ran(1))
        #expect(try await minute(client) == .alreadyDone(run(1, in: 0)))
    }

    @Test func `What cannot work is refused before a request is sent`() async throws {
        let modest = ServiceScene()
        let lock = try modest.lock()
        await #expect(
            throws: LockError.unsupported(store: lock.service.store.label, feature: "work that runs once in a slot")
        ) {
            try await lock.once(in: "a") { _ in }
        }
        let (reader, writer) = (try client.service.readWriteLock("a").read, try client.lock)
        await #expect(throws: LockError.self) { try await reader.once(in: "a") { _ in } }
        await #expect(throws: LockError.self) { try await writer.once(in: "") { _ in } }
        await #expect(throws: LockError.self) { try await writer.once(per: .zero) { _ in } }
        #expect(client.line.callCount(of: .note) == 0 && client.line.callCount(of: .acquire) == 0)
    }

    @Test func `A note that is too long is refused`() async throws {
        let claim = LockClaim(name: try LockName("a"), mode: .exclusive, owner: OwnerID(high: 1, low: 2))
        await #expect(throws: LockError.self) {
            try await client.line.writeNote([UInt8](repeating: 0, count: 1_025), under: claim, keptFor: .seconds(1))
        }
    }
}
