import DistributedLocksTesting
import InMemoryLogging
import Logging
import Testing

@testable import DistributedLocks

/// What the long-running job and leader services do when the store denies their login. A denial at the first start ends
/// the service at once. After the store has accepted the client, denials are retried, and end the service only after
/// five minutes in a row. `server.line` is the service's connection to the store, which takes injected faults.
@Suite struct ServiceDenialTests {
    enum Kind: CaseIterable {
        case job, leader
    }

    private let scene: JobServerScene
    private let server: JobServerScene.Server
    private let starts = Recorder<Int64>()
    private let denial = LockError.denied(store: "s", reason: "no")

    private var clock: ManualClock { scene.clock }

    init() throws {
        scene = try JobServerScene()
        server = scene.server()
    }

    /// Starts a service that needs its store at least once a minute.
    private func start(_ kind: Kind) async throws -> RunningService {
        switch kind {
        case .job:
            return try await scene.start(
                PeriodicJobService(server.lock, per: .seconds(60)) { _ in starts.add(scene.elapsed) }
            )
        case .leader:
            let leader = try LeaderService(server.locks.election("job")) { _ in
                starts.add(scene.elapsed)
                try await clock.sleep(for: .seconds(60))
            }
            return try await RunningService(leader, on: clock)
        }
    }

    private func deny() throws {
        try server.line.keepInjecting(.refusal(denial), into: [.note, .acquire, .writeNote, .status])
    }

    @Test(arguments: Kind.allCases)
    func `A denial at the first start ends the service at once`(_ kind: Kind) async throws {
        try deny()
        #expect(try await start(kind).end == .threw(denial))
    }

    @Test(arguments: Kind.allCases)
    func `A later denial is logged and retried, and ends the service after five minutes`(_ kind: Kind) async throws {
        let service = try await start(kind)
        try deny()
        // The first denial comes after a minute.
        await clock.advance(by: .seconds(60 + 299))
        #expect(await service.end == nil)
        #expect(server.warnings.contains { $0.metadata.values.contains("\(denial)") })
        #expect(server.line.callCount(of: .note) + server.line.callCount(of: .acquire) < 100)
        await clock.advance(by: .seconds(15))
        #expect(await service.end == .threw(denial))
        #expect(starts.all == [0])
    }

    @Test(arguments: Kind.allCases)
    func `Each series of denials has its own five minutes`(_ kind: Kind) async throws {
        let service = try await start(kind)
        for _ in 0..<3 {
            try deny()
            await clock.advance(by: .seconds(250))
            let startCount = starts.count
            server.line.heal()
            await clock.advance(by: .seconds(15))
            #expect(starts.count > startCount)
        }
        #expect(await service.shutDown() == .returned)
    }

    @Test(arguments: Kind.allCases)
    func `A denial after a long outage begins a new series`(_ kind: Kind) async throws {
        let service = try await start(kind)
        try deny()
        await clock.advance(by: .seconds(70))
        server.line.heal()
        try server.line.keepInjecting(.lostRequest, into: [.note, .acquire])
        await clock.advance(by: .seconds(600))
        server.line.heal()
        try deny()
        await clock.advance(by: .seconds(100))
        #expect(await service.shutDown() == .returned)
    }

    @Test func `A service outlasts a denial if the store has only queued its standby before`() async throws {
        let leader = try await scene.server("web-2").lock.acquire()
        let standby = try await start(.leader)
        #expect(server.locks.keeper.wasAccepted)
        #expect(await standby.shutDown() == .returned)
        try deny()
        let successor = try await start(.leader)
        await clock.advance(by: .seconds(100))
        server.line.heal()
        await leader.release()
        await clock.advance(by: .seconds(10))
        #expect(starts.count == 1)
        #expect(await successor.shutDown() == .returned)
    }

    @Test func `A job service outlasts a later denial although it has never held the lock`() async throws {
        try await scene.server("web-2").lock.once(per: .seconds(60)) { _ in }
        let job = try await start(.job)
        try deny()
        await clock.advance(by: .seconds(70))
        server.line.heal()
        await clock.advance(by: .seconds(10))
        #expect(starts.count == 1)
        #expect(await job.shutDown() == .returned)
    }

    @Test(arguments: Kind.allCases)
    func `A shutdown during denials ends the service without an error`(_ kind: Kind) async throws {
        let service = try await start(kind)
        try deny()
        await clock.advance(by: .seconds(100))
        #expect(await service.shutDown() == .returned)
    }

    @Test func `lead throws a denial at once, even after the store has accepted the client`() async throws {
        try await server.lock.acquire().release()
        try deny()
        await #expect(throws: denial) { try await server.locks.election("job").lead { _ in } }
    }
}
