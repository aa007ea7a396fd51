import DistributedLocks
import DistributedLocksTesting
import Logging
import RedisLocks
import Synchronization

@testable import NetworkSupport

/// A ``QueueStore`` without a server. It records what its client asks of it.
final class ScriptedQueueStore: QueueStore, HeartbeatSending {
    typealias Reply = @Sendable (ClaimRecord) async throws -> QueueAnswer

    let clock = ManualClock()
    let queue: QueueClient
    /// The error of all releases.
    let releaseFailure = Mutex<LockError?>(nil)
    private let reply = Mutex<Reply>({ _ in .withdrawn })
    private let log = Mutex<[String]>([])

    init() throws {
        let configuration = try RedisConfiguration(url: "redis://127.0.0.1:1")
        let platform = try ClientPlatform(for: configuration, clock.leaseClock, .system, Logger(label: "test"))
        queue = QueueClient(configuration, on: platform, timers: Timers(clock: platform.clock))
    }

    /// The calls since the last time.
    func takeCalls() -> [String] { log.withLock { exchange(&$0, with: []) } }

    var recordCount: Int { queue.state.withLock { $0.records.count } }

    /// Acquires a claim, whose request gets this reply.
    @discardableResult
    func acquire(_ claim: LockClaim, _ reply: @escaping Reply) async throws -> Grant? {
        self.reply.withLock { $0 = reply }
        let request = LockRequest(claim: claim, holder: Holder(), ttl: .seconds(60), waitLimit: .unlimited)
        guard case .granted(let grant) = try await queue.acquire(request, on: self) else { return nil }
        return grant
    }

    func grant(_ record: ClaimRecord) -> QueueAnswer {
        .granted(ServerGrant(token: FencingToken(rawValue: 1), confirmed: queue.clock.now, isUncontended: true))
    }

    func enqueue(_ record: ClaimRecord) -> QueueAnswer {
        let blocker = Blocker(handsOver: true, remaining: nil, holders: [])
        queue.admit(record, at: 1, behind: blocker, ahead: 0, sent: queue.clock.now, on: self)
        return .queued
    }

    private func note(_ call: String) { log.withLock { $0.append(call) } }

    var heartbeats: any HeartbeatSending { self }
    func send(_ heartbeat: Heartbeat) {}
    func outcome(ofRefusal error: any Error) -> WaitOutcome<ServerGrant>? { nil }
    func isConnected(for record: ClaimRecord) -> Bool { true }
    func lastAnswer(for record: ClaimRecord) -> LeaseClock.Instant? { nil }
    func connect(for record: ClaimRecord, _ wait: ConnectionWait) {}
    func withdraw(_ record: ClaimRecord, until deadline: LeaseClock.Instant) -> Contention? { nil }
    func translate(_ error: any Error, of record: ClaimRecord) -> any Error { error }
    func holdBegan(_ record: ClaimRecord) { note("watch") }
    func holdEnded(_ record: ClaimRecord) { note("unwatch") }

    func ask(_ record: ClaimRecord, _ attempt: QueueAttempt, until deadline: LeaseClock.Instant) async throws
        -> QueueAnswer
    {
        let reply = reply.withLock { $0 }
        return try await reply(record)
    }

    func classify(_ error: any Error, of record: ClaimRecord) -> QueueRefusal {
        QueueRefusal(error, hasBeenConnected: false)
    }

    func sendRelease(of claim: LockClaim, keptFor kept: Duration?) throws -> ClaimRemoval {
        note("release")
        if let failure = releaseFailure.withLock({ $0 }) { throw failure }
        return .removed
    }

    func sendLastRelease(of claim: LockClaim, keptFor kept: Duration?, until deadline: LeaseClock.Instant) -> Bool {
        note(kept.map { "keep for \($0.shortText)" } ?? "last release")
        return true
    }
}
