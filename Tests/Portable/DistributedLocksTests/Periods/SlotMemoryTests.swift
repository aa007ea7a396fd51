import DistributedLocksTesting
import TestSupport
import Testing

@testable import DistributedLocks

/// A job remembers each named slot, and reports success only for work that has succeeded.
@Suite struct SlotMemoryTests {
    struct BodyError: Error {}

    private enum Ending: CaseIterable {
        case success, failure, death
    }

    private let scene = OnceScene()

    /// Runs a call whose body ends as told. A client that dies is cut off for longer than its lease.
    private func outcome(
        of ending: Ending,
        on client: OnceScene.Client,
        _ call: @escaping @Sendable (@escaping @Sendable () async throws -> Void) async throws -> Void
    ) async -> (hasRun: Bool, hasReturned: Bool) {
        let (runs, ends) = (Recorder<Void>(), Recorder<Void>())
        let task = Task { [clock = scene.clock] in
            defer { ends.add(()) }
            try await call {
                if ending == .death { client.line.cutOff() }
                runs.add(())
                if ending == .failure { throw BodyError() }
                if ending == .death { try await clock.sleep(for: .seconds(1_000)) }
            }
        }
        if ending == .death, await scene.clock.settle({ runs.count + ends.count > 0 }), runs.count > 0 {
            for _ in 0..<100 where ends.count == 0 { await scene.clock.advance(by: .seconds(40)) }
            client.line.reconnect()
            // Its record is still retried, and the next one would wait behind it.
            await scene.clock.advance(by: .seconds(60))
        }
        let hasReturned = (try? await task.value) != nil
        return (runs.count > 0, hasReturned)
    }

    @Test(arguments: 0..<UInt64(sized(1, soak: 20)))
    func `Among 1,000 slots with failures, deaths and past periods, a return means success, and none runs twice`(
        seed: UInt64
    ) async throws {
        var random = SeededGenerator(seed: seed)
        let clients = scene.clients(2)
        var lastEnding: [Int: Ending] = [:]
        var skips: Set<Ending> = []
        let slots = Array(0..<1_000) + (0..<500).map { _ in Int.random(in: 0..<1_000, using: &random) }
        for slot in slots.shuffled(using: &random) {
            let client = clients[.random(in: 0...1, using: &random)]
            let lock = try client.lock
            let draw = Int.random(in: 0..<100, using: &random)
            let ending: Ending = draw < 2 ? .death : draw < 20 ? .failure : .success
            let isRerun = Int.random(in: 0..<10, using: &random) == 0
            let (hasRun, hasReturned) = await outcome(of: ending, on: client) { work in
                if isRerun { return try await lock.rerun(in: "\(slot)") { _ in try await work() } }
                try await lock.once(in: "\(slot)") { _ in try await work() }
            }
            try #require(hasRun == (isRerun || lastEnding[slot] == nil), "slot \(slot)")
            if hasRun { lastEnding[slot] = ending } else { skips.formUnion(lastEnding[slot].map { [$0] } ?? []) }
            try #require(hasReturned == (lastEnding[slot] == .success), "slot \(slot)")
            if slot.isMultiple(of: 100) { try await lock.rerun(each: .day, period: "2026-11-01") { _, _ in } }
        }
        #expect(skips == Set(Ending.allCases))
    }

    private func fill(_ lock: DistributedLock, _ slots: ClosedRange<Int>) async throws -> Int {
        var runs = 0
        for slot in slots {
            if case .ran = try await lock.once(in: "\(slot)", guarantee: .atLeastOnce, { _ in }) { runs += 1 }
        }
        return runs
    }

    @Test func `A displaced slot is remembered for two years, until the runs are forgotten`() async throws {
        let lock = try scene.clients(1)[0].lock
        #expect(try await fill(lock, 1...30) == 30)
        await scene.clock.advance(by: .seconds(730 * 86_400))
        #expect(try await fill(lock, 1...30) == 0)
        try await lock.forgetRuns()
        #expect(try await fill(lock, 31...50) == 20)
        #expect(try await fill(lock, 1...50) == 30)
    }

    @Test func `No slot is displaced unless it is saved`() async throws {
        let client = scene.clients(1)[0]
        #expect(try await fill(client.lock, 1...13) == 13)
        try client.line.inject(.refusal(.storeFailed(store: "", reason: "full")), into: .writeNote)
        await #expect(throws: LockError.self) { try await fill(client.lock, 14...14) }
        #expect(try await fill(client.lock, 1...14) == 1)
        #expect(try await fill(client.lock, 1...14) == 0)
    }

    @Test func `A full page makes room only by slots that are over two years old`() throws {
        func slot(_ number: UInt64) -> OnceNote.EarlierSlot {
            OnceNote.EarlierSlot(digest: 0xFFFF_FFFF_FFFF - number, began: scene.now, hasSucceeded: false)
        }
        var page = SlotPage(generation: .max)
        for number in 0..<100 as Range<UInt64> { page = page.saving(slot(number), at: scene.now) ?? page }
        #expect(page.bytes.count <= LockNote.maximumLength && page.slots.count > 30)
        #expect(SlotPage(page.bytes) == page)
        let added = slot(100)
        scene.setClock(by: 732 * 86_400)
        #expect(page.saving(added, at: scene.now) == nil)
        scene.setClock(by: 1)
        #expect(page.saving(added, at: scene.now)?.slots == [added])
    }
}
