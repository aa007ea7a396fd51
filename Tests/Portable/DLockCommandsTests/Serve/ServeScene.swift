import DistributedLocks
import DistributedLocksTesting
import Logging
import Synchronization
import Testing

@testable import DLockCommands

/// The fixture for tests of `dlock serve`: a session on an in-memory store, under a manual clock. The test plays the
/// owner, the process for which the session holds locks. It sends numbered requests as JSON lines, and checks the
/// events that come back.
final class ServeScene: Sendable {
    private final class Log: Sendable {
        let events = Mutex<[ServeEvent]>([])
        let warnings = Mutex<[String]>([])
        let nextEventAction = Mutex<(@Sendable () -> Void)?>(nil)

        func add(_ event: ServeEvent) {
            events.withLock { $0.append(event) }
            let action = nextEventAction.withLock { $0.take() }
            action?()
        }
    }

    static let expiring = StoreCapabilities.Lifetime.expiring(.seconds(1) ... .seconds(60))

    let clock = ManualClock()
    /// The session's connection to the store, into which tests inject faults.
    let store: FaultyStore
    let session: ServeSession
    /// Another client of the same store, without faults.
    let rival: LockService
    private let log = Log()
    private let input = Mutex(RequestLines())

    /// `limit` is the most open requests, and `tokenOffset` is added to the store's fencing tokens.
    init(
        lifetime: StoreCapabilities.Lifetime = ServeScene.expiring,
        limit: Int = 100,
        tokenOffset: UInt64 = 0,
        simulates: Bool = false
    ) {
        let simulation = simulates ? ServeSimulation(clock: clock.leaseClock) : nil
        let memory = simulation?.open { _ in }.store ?? MemoryStore(clock: clock.leaseClock, lifetime: lifetime)
        store = FaultyStore(memory).sparingHistories()
        var configuration = LockConfiguration()
        configuration.logger = .silent
        configuration.random = RandomSource(SeededGenerator(seed: 1))
        configuration.tokenOffset = tokenOffset
        rival = LockService(memory, configuration: configuration)
        configuration.onFailingRenewal = { [log] text in log.warnings.withLock { $0.append(text) } }
        let service = LockService(store, configuration: configuration)
        session = ServeSession(
            service,
            store: store,
            simulation: simulation,
            limit: limit,
            warn: { [log] text in log.warnings.withLock { $0.append(text) } },
            send: log.add
        )
    }

    var events: [ServeEvent] { log.events.withLock { $0 } }
    var warnings: [String] { log.warnings.withLock { $0 } }
    /// The owner's clock in seconds. It is ahead of the session's, so a deadline on the wrong clock shows.
    var ownerTime: Double { 1_000 + clock.now.offset.seconds }

    /// Sends lines as the store's event loop reads them, and then a thread.
    func send(_ lines: String) {
        input.withLock { input in
            if input.receiveQuick(adding: ArraySlice("\(lines)\n".utf8), session.receive) { return }
            input.receiveAll(adding: [], session.receive)
        }
    }

    /// Runs `action` while the session sends its next event, as an owner on another thread could.
    func duringNextEvent(_ action: @escaping @Sendable () -> Void) {
        log.nextEventAction.withLock { $0 = action }
    }

    func acquire(_ id: Int64, _ fields: String = #""names":["a"]"#) {
        send(#"{"op":"acquire","id":\#(id),"clock":\#(ownerTime),\#(fields)}"#)
    }

    func release(_ id: Int64) { send(#"{"op":"release","id":\#(id)}"#) }

    func release(_ id: Int64, _ outcome: RunOutcome?) {
        guard let outcome else { return release(id) }
        send(#"{"op":"release","id":\#(id),"outcome":"\#(outcome.rawValue)"}"#)
    }

    func once(_ id: Int64, _ fields: String, name: String = "job") {
        send(#"{"op":"once","id":\#(id),"names":["\#(name)"],"clock":\#(ownerTime),\#(fields)}"#)
    }

    func lead(_ id: Int64, name: String) {
        send(#"{"op":"lead","id":\#(id),"names":["\#(name)"],"clock":\#(ownerTime),"ttl_seconds":3}"#)
    }

    func lastLine(of id: Int64) -> String { events.last { $0.id == id }?.line ?? "" }

    /// Whether the owner may still rely on the lock of this request.
    func isWithinDeadline(_ id: Int64) -> Bool { (deadline(of: id)?.seconds ?? 0) > ownerTime }

    /// Expects one `ended` for each id, and no event of that id after it. The others come at most once, in their order.
    func expectOneEnd(ofEach ids: Range<Int64>) throws {
        var ended: [Int64] = []
        for event in events {
            let id = try #require(event.id)
            #expect(!ended.contains(id))
            if event.line.hasPrefix(#"{"event":"ended""#) { ended.append(id) }
        }
        #expect(ended.sorted() == Array(ids))
        for id in ids {
            let words = story(of: id).dropLast().drop { $0 == "waiting" }.map { $0.prefix { $0 != " " } }
            #expect(["held", "lost", "released"].starts(with: words), "\(id): \(story(of: id))")
        }
    }

    /// The events of an id in words, without renewals. The id `nil` selects errors that belong to no request.
    func story(of id: Int64?) -> [String] {
        events.filter { $0.id == id }.compactMap { event in
            switch event {
            case .waiting: "waiting"
            case .held: "held"
            case .lost(_, let failure): "lost \(failure.reason ?? "")"
            case .released: "released"
            case .ended(_, let failure, let isPending): failure?.kind ?? (isPending ? "pending" : "ended")
            case .error(let failure): failure.kind
            case .answered(_, let answer): answer.name
            case .hello, .renewed, .warning: nil
            }
        }
    }

    /// Waits, without moving the clock, until the story of an id is exactly `words`. Returns whether it got there.
    func reaches(_ words: String..., for id: Int64?) async -> Bool {
        await clock.settle { self.story(of: id) == words }
    }

    func grant(of id: Int64) -> ServeEvent.Grant? {
        for case .held(id, let grant, _) in events { return grant }
        return nil
    }

    /// The message of the first loss or error of an id.
    func message(of id: Int64) -> String? {
        for event in events {
            if case .lost(id, let failure) = event { return failure.message }
            if case .ended(id, let failure, _) = event { return failure?.message }
        }
        return nil
    }

    /// The latest deadline that was reported for an id.
    func deadline(of id: Int64) -> ServeEvent.Deadline? {
        for event in events.reversed() {
            if case .renewed(id, let deadline) = event { return deadline }
            if case .held(id, _, let deadline) = event { return deadline }
        }
        return nil
    }

    func holders(of name: String = "a") async throws -> [LockStatus.Participant] {
        try await rival.status(of: LockName(name)).holders
    }
}
