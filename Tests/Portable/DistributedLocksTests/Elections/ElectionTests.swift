import DistributedLocksTesting
import Testing

@testable import DistributedLocks

@Suite struct ElectionTests {
    let clock = ManualClock()
    let store: MemoryStore
    let services: [LockService]

    init() {
        let store = MemoryStore(clock: clock.leaseClock)
        self.store = store
        services = (0..<3).map { _ in LockService(store, configuration: .testing { $0.random = .system }) }
    }

    /// Campaigns, and stays the leader until it is cancelled or its leadership ends.
    private func candidate(_ index: Int, _ terms: Recorder<(Int, FencingToken)>) throws -> Task<Void, any Error> {
        let election = try services[index].election("e", value: "host\(index)")
        let clock = clock.leaseClock
        return Task {
            try await election.lead { leadership in
                terms.add((index, leadership.term))
                try await clock.sleep(for: .seconds(1_000_000))
            }
        }
    }

    private func waitForCandidates(_ count: Int) async throws {
        let areThere = await clock.settle { (try? await store.status(of: LockName("e")).waiters.count) == count }
        #expect(areThere)
    }

    @Test func `One candidate leads at a time, in their order, with growing terms`() async throws {
        let terms = Recorder<(Int, FencingToken)>()
        var tasks: [Task<Void, any Error>] = []
        for index in 0..<3 {
            tasks.append(try candidate(index, terms))
            await clock.settle { terms.count == 1 }
            try await waitForCandidates(index)
        }
        for index in 0..<3 {
            await clock.settle { terms.count == index + 1 }
            let leader = try #require(try await services[2].election("e").leader)
            #expect(leader.value == "host\(index)" && leader.term == terms.all.last?.1)
            tasks[index].cancel()
            await #expect(throws: CancellationError.self) { try await tasks[index].value }
        }
        #expect(terms.all.map(\.0) == [0, 1, 2])
        #expect(zip(terms.all, terms.all.dropFirst()).allSatisfy { $0.1 < $1.1 })
        #expect(try await services[0].election("e").leader == nil)
    }

    @Test func `After a loss the body is cancelled, and the campaign begins anew`() async throws {
        let terms = Recorder<(Int, FencingToken)>()
        let first = try candidate(0, terms)
        await clock.settle { terms.count == 1 }
        let second = try candidate(1, terms)
        try await waitForCandidates(1)
        _ = try await services[2].forceRelease("e")
        await clock.settle { terms.count == 2 }
        try await waitForCandidates(1)
        _ = try await services[2].forceRelease("e")
        await clock.settle { terms.count == 3 }
        #expect(terms.all.map(\.0) == [0, 1, 0])
        first.cancel()
        second.cancel()
        _ = await (first.result, second.result)
    }

    @Test func `A body that returns ends the campaign with its result, and one that fails with its error`() async throws
    {
        struct Failure: Error {}
        #expect(try await services[0].election("e").lead { $0.term.rawValue > 0 })
        await #expect(throws: Failure.self) { try await services[0].election("e").lead { _ in throw Failure() } }
        #expect(try await services[0].election("e").leader == nil)
    }

    @Test func `An error of a body whose leadership is lost does not end the campaign`() async throws {
        struct Failure: Error {}
        let (terms, service) = (Recorder<FencingToken>(), services[1])
        let result = try await services[0].election("e").lead { leadership in
            terms.add(leadership.term)
            guard terms.count == 1 else { return "second" }
            _ = try await service.forceRelease("e")
            throw Failure()
        }
        #expect(result == "second" && terms.count == 2)
    }

    @Test func `A leader that resigns lets the next one lead, and campaigns behind it`() async throws {
        let terms = Recorder<(Int, FencingToken)>()
        let resign = Gate()
        let election = try services[0].election("e")
        let first = Task {
            try await election.lead { leadership in
                terms.add((0, leadership.term))
                guard terms.count == 1 else { return }
                await resign.pass()
                try leadership.checkLeading()
                await leadership.resign()
                #expect(throws: LockError.released(election.name)) { try leadership.checkLeading() }
            }
        }
        await clock.settle { terms.count == 1 }
        let second = try candidate(1, terms)
        try await waitForCandidates(1)
        resign.open()
        await clock.settle { terms.count == 2 }
        try await waitForCandidates(1)
        second.cancel()
        try await first.value
        _ = await second.result
        #expect(terms.all.map(\.0) == [0, 1, 0])
    }

    @Test func `The campaign goes on while the store cannot be reached, and ends when it denies access`() async throws {
        let scene = ServiceScene()
        let error = scene.store.unreachable
        scene.store.onAcquire { [store = scene.store] request in
            if store.acquired.count < 5 { throw error }
            return .granted(store.grant(request))
        }
        let election = try scene.service.election("e")
        let work = Task { try await election.lead { _ in "led" } }
        let done = Task { _ = await work.result }
        await scene.advance(until: done)
        #expect(try await work.value == "led")
        #expect(scene.store.acquired.count == 5)
        let denial = LockError.denied(store: "scripted:", reason: "no")
        scene.store.onAcquire { _ in throw denial }
        await #expect(throws: denial) { try await election.lead { _ in } }
    }

    @Test func `Closing the service ends the leadership`() async throws {
        let terms = Recorder<(Int, FencingToken)>()
        let leader = try candidate(0, terms)
        await clock.settle { terms.count == 1 }
        await services[0].close()
        await #expect(throws: LockError.closed(store: store.label)) { try await leader.value }
    }

    @Test func `An observer sees the present leader, each change, and at last that there is none`() async throws {
        let (terms, seen) = (Recorder<(Int, FencingToken)>(), Recorder<String>())
        let leaders = try services[2].election("e").leaders
        let observer = Task { for await leader in leaders { seen.add(leader?.value ?? "none") } }
        var tasks: [Task<Void, any Error>] = []
        for index in 0..<2 {
            await pass(until: { seen.count == index * 2 + 1 })
            tasks.append(try candidate(index, terms))
            await clock.settle { terms.count == index + 1 }
            await pass(until: { seen.count == index * 2 + 2 })
            tasks[index].cancel()
            _ = await tasks[index].result
            await pass(until: { seen.count == index * 2 + 3 })
        }
        #expect(seen.all == ["none", "host0", "none", "host1", "none"])
        observer.cancel()
        await observer.value
    }

    @Test func `A leader can publish a thousand bytes`() async throws {
        let value = String(repeating: "x", count: 1_024)
        let election = try services[0].election("e", value: value)
        let seen = try await election.lead { _ in try await election.leader?.value }
        #expect(seen == value)
        let tooLong = try services[0].election("e", value: value + "x")
        await #expect(throws: LockError.self) { try await tooLong.lead { _ in } }
    }

    @Test func `A store that reports changes is hardly read while there are none, and at once when there is one`()
        async throws
    {
        let line = FaultyStore(MemoryStore(clock: clock.leaseClock))
        let service = LockService(line, configuration: .testing())
        let seen = Recorder<String>()
        let leaders = try service.election("e").leaders
        let observer = Task { for await leader in leaders { seen.add(leader?.value ?? "none") } }
        await pass(until: { seen.count == 1 })
        for _ in 0..<120 { await clock.advance(by: .seconds(1)) }
        #expect(line.callCount(of: .status) <= 6)
        let lease = try await service.lock("e", options: LockOptions(label: "host0")).acquire()
        await clock.advance(by: .milliseconds(100))
        await clock.settle { seen.count == 2 }
        #expect(seen.all == ["none", "host0"])
        await lease.release()
        observer.cancel()
        await observer.value
    }

    /// Lets seconds pass until a condition holds.
    private func pass(until condition: () -> Bool) async {
        for _ in 0..<20 where !condition() { await clock.advance(by: .seconds(1)) }
        #expect(condition())
    }
}
