import DistributedLocks
import Testing

@testable import ServerSupport
@testable import TestSupport

/// All kinds of locks go through one outage together. `OutageOrderTests` has the cases that depend on a pause.
@Suite(.timeLimit(.minutes(30))) struct LockKindOutageTests {
    private static let usual = ClientOptions(lease: KindLine.defaultLease, requestTimeout: .seconds(20))
    private static let offerTime = Duration.seconds(3)
    private static let shortLease = Duration.seconds(15)
    private static let short = ClientOptions(lease: shortLease, requestTimeout: .seconds(20))

    private func makeLines(on store: TestedStore, capacity: Int = 1) -> [KindLine] {
        let kinds = LockKind.allCases.filter { $0 != .detached || TestedStore.withDetachedLeases.contains(store) }
        return kinds.map { KindLine($0, capacity: capacity) }
    }

    private func hold(
        _ lines: [KindLine],
        by service: LockService,
        ttl: Duration = KindLine.defaultLease,
        isWriter: Bool = false
    ) async throws
        -> [KindLine.Occupant]
    {
        let holders = lines.map { $0.addHolder(service, ttl: ttl, isWriter: isWriter) }
        for (line, holder) in zip(lines, holders) {
            try await waitUntil("a holder of \(line.kind)") { holder.lease != nil }
        }
        return holders
    }

    private func queue(_ services: [LockService], in lines: [KindLine], _ scene: any Scene) async throws {
        for service in services {
            for line in lines { line.addWaiter(service) }
            try await waitForWaiters(in: lines, scene)
        }
    }

    private func waitForWaiters(in lines: [KindLine], _ scene: any Scene) async throws {
        for line in lines {
            try await waitUntil("the end of the tries", details: { "\(line.errors)" }) { !line.isTrying }
            try await retryUntil("all waiters of \(line.kind)", details: { "\(line.served) \(line.errors)" }) {
                try await scene.other.status(of: line.kind.queueName).waiters.count == line.waiterCount
            }
        }
    }

    /// Releases the holders of one line, and returns the order in which its waiters are served. All lines at once could
    /// overload a slow API server, so that offers expire.
    private func finish(_ line: KindLine, after holders: [KindLine.Occupant] = []) async throws -> [Int] {
        for holder in holders where holder.kind == line.kind { holder.release() }
        try await waitUntil("the turns of \(line.kind)", details: { "\(line.served)" }) { line.isDone }
        #expect(line.errors == [], "\(line.kind)")
        return line.served
    }

    /// Finishes a line, and expects one of these orders. On Kubernetes an offer expires if its waiter's write is slow,
    /// and that waiter is passed. So turns that take as long as an offer promise only that each waiter is served.
    private func expectTurns(
        of line: KindLine,
        after holders: [KindLine.Occupant],
        toBe orders: [[Int]],
        on store: TestedStore,
        _ scene: any Scene
    ) async throws {
        try await waitForWaiters(in: [line], scene)
        let start = ContinuousClock.now
        let order = try await finish(line, after: holders)
        let mayHavePassed = store == .kubernetes && start.duration(to: .now) >= Self.offerTime
        #expect(orders.contains(order) || mayHavePassed && order.sorted() == [1, 2, 3], "\(line.kind): \(order)")
    }

    private func waitForLosses(of holders: [KindLine.Occupant], in lines: [KindLine]) async throws {
        for (line, holder) in zip(lines, holders) {
            try await waitUntil("the loss of \(line.kind)") { holder.knowsOfLoss }
        }
    }

    private func waitForRenewals(of holders: [KindLine.Occupant]) async throws {
        try await withThrowingDiscardingTaskGroup { group in
            for lease in holders.compactMap(\.lease) { group.addTask { try await lease.waitForRenewal() } }
        }
    }

    @Test(arguments: Scenario.allKinds.stores)
    func `Holders and the order of waiters survive a short outage and slow replies`(_ store: TestedStore) async throws {
        try await store.withScene(client: Self.usual) { scene in
            let lines = makeLines(on: store, capacity: 2)
            let holders = try await hold(lines + lines.filter { $0.kind == .readers }, by: scene.service)
            // These stay, so that waiters are served one at a time.
            let companions = try await hold(lines.filter { [.permits, .pool].contains($0.kind) }, by: scene.other)
            try await queue([scene.service, scene.other, scene.service], in: lines, scene)

            scene.network.beginOutage()
            try await Task.sleep(for: .seconds(1))
            try scene.network.accept()
            try await scene.service.lock("b").waitForTurn()
            scene.network.delay(.replies, by: .milliseconds(50))
            try await waitForRenewals(of: holders + companions)
            scene.network.delay(.replies, by: .zero)

            try await waitForWaiters(in: lines, scene)
            #expect((holders + companions).compactMap { $0.lease?.loss } == [])
            for line in lines { try await expectTurns(of: line, after: holders, toBe: [[1, 2, 3]], on: store, scene) }
            for companion in companions { companion.release() }
        }
    }

    @Test(arguments: Scenario.allKinds.stores)
    func `Holders that are cut off are told, and waiters follow in order`(_ store: TestedStore) async throws {
        try await store.withScene(client: Self.short) { scene in
            let lines = makeLines(on: store)
            let holders = try await hold(lines, by: scene.service, ttl: Self.shortLease)
            try await queue([scene.other, scene.other], in: lines, scene)
            scene.network.beginOutage()
            try await waitForLosses(of: holders, in: lines)
            for line in lines { #expect(try await finish(line) == [1, 2], "\(line.kind)") }
            try scene.network.accept()
        }
    }

    @Test(arguments: Scenario.allKinds.stores)
    func `After a loss of data holders are told, and all waiters are served`(_ store: TestedStore) async throws {
        try await store.withScene(.own, client: Self.short) { scene in
            let lines = makeLines(on: store)
            let holders = try await hold(lines, by: scene.service, ttl: Self.shortLease)
            try await queue([scene.service, scene.service], in: lines, scene)
            try await scene.target.restart(keepingData: false)
            try await waitForLosses(of: holders, in: lines)
            for line in lines { #expect(try await finish(line).sorted() == [1, 2], "\(line.kind)") }
        }
    }

    @Test(arguments: Scenario.returningWaiter.stores)
    func `A first waiter that has expired returns to its place`(_ store: TestedStore) async throws {
        try await store.withScene(client: Self.usual) { scene in
            let lines = makeLines(on: store)
            // A reader would let the second waiter in as soon as the first has expired.
            let holders = try await hold(lines, by: scene.other, isWriter: true)
            try await queue([scene.service, scene.other, scene.other], in: lines, scene)

            scene.network.beginOutage()
            try await retryUntil("the end of the first ticket") {
                try await scene.other.status(of: LockKind.pool.name).waiters.count == 2
            }
            try scene.network.accept()
            try await scene.service.lock("b").waitForTurn()
            try await waitForWaiters(in: lines, scene)

            for line in lines {
                // The queue of a pool may have passed to the second waiter, which has seen no outage.
                let orders = line.kind == .pool ? [[1, 2, 3], [2, 1, 3]] : [[1, 2, 3]]
                try await expectTurns(of: line, after: holders, toBe: orders, on: store, scene)
            }
        }
    }

    @Test(arguments: Scenario.allKinds.stores)
    func `The first waiter of a pool queues at the end after a forced removal`(_ store: TestedStore) async throws {
        try await store.withScene(client: Self.usual) { scene in
            let line = KindLine(.pool)
            let holders = try await hold([line], by: scene.other)
            try await queue([scene.service, scene.other, scene.other], in: [line], scene)
            #expect(try await scene.other.forceRelease("\(line.kind.name):pool").count == 1)
            try await expectTurns(of: line, after: holders, toBe: [[2, 3, 1]], on: store, scene)
        }
    }
}
