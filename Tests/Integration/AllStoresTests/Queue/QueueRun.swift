import DistributedLocksTesting
import TestSupport

@testable import DistributedLocks

/// Sends a sequence of requests to one lock, one at a time, and records what each one has led to.
struct QueueRun {
    /// What can be seen after a request. It has no tokens or times, which differ between stores.
    struct Observation: Equatable {
        var answer: String
        /// Each as its claim and mode, in the order of their tokens.
        var holders: [String]
        /// In the order of the queue.
        var waiters: [String]
    }

    /// What an acquire has reported so far.
    private enum Event: Sendable {
        case queued(ahead: Int?)
        case granted
        case busy(ahead: Int?)
        case invalid
        case failed(any Error)
    }

    private struct Claim {
        var claim: LockClaim
        let store: any LockStore
        let events: Recorder<Event>
        let task: Task<Void, Never>

        var isGranted: Bool { events.all.contains { if case .granted = $0 { true } else { false } } }
    }

    private let name: LockName
    /// Clients of one store. The claims take turns among them.
    private let clients: [any LockStore]
    private let hidden: Set<QueueDifference>
    private var claims: [Claim] = []
    private var status: LockStatus
    private var tokens: Set<FencingToken> = []

    static func observations(
        of requests: [QueueRequest],
        on name: LockName,
        clients: [any LockStore],
        hiding differences: Set<QueueDifference>
    ) async throws -> [Observation] {
        let status = try await clients[0].status(of: name)
        var run = QueueRun(name: name, clients: clients, hidden: differences, status: status)
        var observations: [Observation] = []
        for request in requests { observations.append(try await run.send(request)) }
        // The last claims leave first, so that nothing more is granted.
        for number in run.claims.indices.reversed() { _ = try await run.release(number) }
        return observations
    }

    private init(name: LockName, clients: [any LockStore], hidden: Set<QueueDifference>, status: LockStatus) {
        self.name = name
        self.clients = clients
        self.hidden = hidden
        self.status = status
    }

    private mutating func send(_ request: QueueRequest) async throws -> Observation {
        var answer =
            switch request {
            case .acquire(let number, let mode, let manner): try await acquire(number, mode, manner)
            case .release(let number): try await release(number)
            case .changeMode(let number): try await changeMode(number)
            case .forceRelease(let number): try await forceRelease(number)
            }
        status = try await clients[0].status(of: name)
        if hidden.contains(.reportsQueuedBeforeImmediateGrant), case .acquire(let number, _, .goingNext) = request {
            if isHolder(number), answer.hasPrefix("queued") { answer = "granted" }
        }
        try await waitForGrants()
        try checkTokens()
        let holders = status.holders.sorted { ($0.token?.rawValue ?? 0) < ($1.token?.rawValue ?? 0) }
        return Observation(answer: answer, holders: holders.map(describe), waiters: status.waiters.map(describe))
    }

    private func describe(_ participant: LockStatus.Participant) -> String {
        "\(participant.holder.label ?? "?") \(participant.mode)"
    }

    private func isHolder(_ number: Int) -> Bool { status.holders.contains { $0.holder.label == "\(number)" } }

    /// A holder in the status must also learn of its grant.
    private func waitForGrants() async throws {
        for (number, claim) in claims.enumerated() where isHolder(number) {
            try await waitUntil("the grant of claim \(number)") { claim.isGranted }
        }
    }

    private mutating func checkTokens() throws {
        let highest = tokens.max()
        for token in status.holders.compactMap(\.token) where tokens.insert(token).inserted {
            if let highest, token < highest { throw TestFailure("the token \(token) was granted after \(highest)") }
        }
    }

    // MARK: Requests

    private mutating func acquire(_ number: Int, _ mode: LockMode, _ manner: QueueRequest.Manner) async throws -> String
    {
        let mode = hidden.contains(.waitersFixNoLimit) ? withLimitOfWaiters(mode) : mode
        let store = clients[number % clients.count]
        let claim = LockClaim(name: name, mode: mode, owner: OwnerID(from: .system))
        var holder = Holder(label: "\(number)")
        holder.goesNext = manner == .goingNext
        let events = Recorder<Event>()
        let request = LockRequest(
            claim: claim,
            holder: holder,
            ttl: .seconds(1_200),
            waitLimit: manner == .notWaiting ? .none : .unlimited,
            onQueued: { events.add(.queued(ahead: $0.ahead)) }
        )
        let task = Task { events.add(await Self.lastEvent(of: request, on: store)) }
        claims.append(Claim(claim: claim, store: store, events: events, task: task))
        try await waitUntil("an answer to claim \(number)") { events.count > 0 }

        switch events.all[0] {
        case .queued(let ahead): return "queued, with \(ahead.map(String.init) ?? "?") ahead"
        case .granted: return "granted"
        case .busy(let ahead): return "busy, with \(ahead.map(String.init) ?? "?") ahead"
        case .invalid: return "refused, since the semaphore has another limit"
        case .failed(let error): throw error
        }
    }

    /// While claims for permits wait and none is held, a new one takes their number of permits.
    private func withLimitOfWaiters(_ mode: LockMode) -> LockMode {
        guard mode.kind == .permit, !status.holders.contains(where: { $0.mode.kind == .permit }) else { return mode }
        return status.waiters.first { $0.mode.kind == .permit }?.mode ?? mode
    }

    private static func lastEvent(of request: LockRequest, on store: any LockStore) async -> Event {
        do {
            switch try await store.acquire(request) {
            case .granted: return .granted
            case .unavailable(let contention): return .busy(ahead: contention.ahead)
            }
        } catch LockError.invalid {
            return .invalid
        } catch {
            return .failed(error)
        }
    }

    /// As the core does it: a wait is cancelled before its claim is released.
    private func release(_ number: Int) async throws -> String {
        let claim = claims[number]
        claim.task.cancel()
        await claim.task.value
        return "\(try await claim.store.release(claim.claim))"
    }

    private mutating func changeMode(_ number: Int) async throws -> String {
        let claim = claims[number].claim
        guard isHolder(number), claim.mode.kind != .permit else { return "not sent" }
        let mode: LockMode = claim.mode == .exclusive ? .shared : .exclusive
        let change = try await claims[number].store.changeMode(of: claim, to: mode)
        guard case .changed = change else { return "\(change)" }
        claims[number].claim = LockClaim(name: name, mode: mode, owner: claim.owner)
        return "changed"
    }

    private func forceRelease(_ number: Int?) async throws -> String {
        let condition = number.map { HolderCondition.owner(claims[$0].claim.owner) } ?? .any
        do {
            let holders = try await clients[0].forceRelease(name, from: condition)
            return "removed \(holders.compactMap(\.label).sorted())"
        } catch LockError.busy {
            return "held by others"
        }
    }
}
