import DistributedLocks
import NetworkSupport
import Synchronization

/// Sends the writes that must survive a crash and a failover, and waits until the replicas and the disk have them.
///
/// Both are needed: a replica that takes over lacks the primary's disk, and a primary that restarts from an old
/// snapshot overwrites its replicas. ``KeepingPlan`` says what to wait for. A wait covers all earlier writes of its
/// connection, so simultaneous writes share it.
final class WriteKeeper: Sendable {
    /// The writes that can share a wait.
    private struct Group: Hashable {
        let connection: ObjectIdentifier
        let plan: KeepingPlan
    }

    private typealias Outcome = Latch<Result<Void, any Error>>

    private struct State {
        /// The connections for plans that block, once one has.
        var own: ScriptCalls?
        /// For each group with a running wait, the outcome of the next one if a write needs it.
        var next: [Group: Outcome?] = [:]
        var hasMetEvictingServer = false
        var isClosed = false
    }

    private let main: ScriptCalls
    private let queue: QueueClient
    private let sentinels: SentinelDialer?
    private let tasks: BackgroundTasks
    private let makeCalls: @Sendable () -> ScriptCalls
    private let state = Mutex(State())

    /// `makeCalls` makes connections beside the main ones, which must not be held up.
    init(
        _ main: ScriptCalls,
        _ queue: QueueClient,
        sentinels: SentinelDialer?,
        tasks: BackgroundTasks,
        makeCalls: @escaping @Sendable () -> ScriptCalls
    ) {
        self.main = main
        self.queue = queue
        self.sentinels = sentinels
        self.tasks = tasks
        self.makeCalls = makeCalls
    }

    var hasMetEvictingServer: Bool { state.withLock { $0.hasMetEvictingServer } }

    func close() {
        let own = state.withLock { state in
            state.isClosed = true
            return state.own
        }
        own?.router.close()
    }

    /// Throws ``UnkeptWrite`` if nothing could keep a write.
    func check(_ write: DurableWrite, in slot: Int) async throws { _ = try await plan(for: write, in: slot, main) }

    /// Sends a write, and waits until it is kept if `isChange` says that it has taken effect.
    ///
    /// - Throws: ``UnkeptWrite``, as a rule before the write; ``UnconfirmedWrite``; the errors of ``ScriptCalls``.
    func keep<Answer: Sendable>(
        _ write: DurableWrite,
        in slot: Int,
        if isChange: (Answer) -> Bool,
        _ request: (ScriptCalls) async throws -> ScriptCalls.Reply<Answer>
    ) async throws -> ScriptCalls.Reply<Answer> {
        var calls = state.withLock { $0.own } ?? main
        var (plan, connection) = try await plan(for: write, in: slot, calls)
        if plan.blocks, calls === main {
            calls = try ownCalls()
            (plan, connection) = try await self.plan(for: write, in: slot, calls)
        }
        let reply = try await request(calls)
        guard isChange(reply.value) else { return reply }
        if reply.connection !== connection { plan = try await self.plan(for: write, in: slot, on: reply.connection) }
        if plan.disk == .snapshot { markHoldersInSnapshot() }
        try await wait(by: plan, on: reply.connection)
        return reply
    }

    /// The snapshot of a job has the job's own lock. After a crash, a long lease would block the next runs.
    private func markHoldersInSnapshot() {
        for holder in queue.holders where main.configuration.outlastsPause(holder.claimant.ttl) {
            holder.markInSnapshot()
        }
    }

    /// Waits for a snapshot, on a server that needs one. Replicas and an append-only file get a removal by themselves.
    func save(_ write: DurableWrite, in slot: Int) async throws {
        let (facts, connection) = try await main.route(to: slot, .repeatable, until: main.standardDeadline) {
            (try await self.facts(on: $0.connection), $0.connection)
        }
        guard try KeepingPlan(for: write, facts, grace: main.configuration.restartGrace).disk == .snapshot else {
            return
        }
        try await wait(by: .snapshotAlone, on: connection)
    }

    private func ownCalls() throws(RequestFailure) -> ScriptCalls {
        try state.withLock { state throws(RequestFailure) in
            guard !state.isClosed else { throw .closed }
            let own = state.own ?? makeCalls()
            state.own = own
            return own
        }
    }

    private func plan(for write: DurableWrite, in slot: Int, _ calls: ScriptCalls) async throws
        -> (KeepingPlan, RedisConnection)
    {
        try await calls.route(to: slot, .repeatable, until: calls.standardDeadline) {
            (try await plan(for: write, in: slot, on: $0.connection), $0.connection)
        }
    }

    private func plan(for write: DurableWrite, in slot: Int, on connection: RedisConnection) async throws -> KeepingPlan
    {
        let configuration = main.configuration
        let facts = try await facts(on: connection)
        if facts["role"] == "slave" { throw UnconfirmedWrite("the server has become a replica") }
        var plan = try KeepingPlan(for: write, facts, grace: configuration.restartGrace)
        // If the cause lasts, this fails before the write.
        if plan.disk == .snapshot, facts.hasFailedSnapshot { try await wait(by: .snapshotAlone, on: connection) }
        if plan.canEvict { state.withLock { $0.hasMetEvictingServer = true } }
        let listed = try await ListedReplicas(calls: main, sentinels: sentinels).count(of: slot, at: connection)
        plan.replicas = max(plan.replicas, listed, configuration.requiredReplicas)
        return plan
    }

    private func facts(on connection: RedisConnection) async throws -> ServerFacts {
        var facts = ServerFacts(info: try await main.replies(to: [RedisCommand("INFO")], on: connection)[0])
        guard KeepingPlan.needsSettings(facts) else { return facts }
        facts.readStorage(try await main.replies(to: ServerFacts.storageCommands, on: connection))
        return facts
    }

    /// Joins the next wait on a connection: one that is running may have begun before the write.
    private func wait(by plan: KeepingPlan, on connection: RedisConnection) async throws {
        guard plan.blocks || plan.disk == .snapshot else { return }
        let group = Group(connection: ObjectIdentifier(connection), plan: plan)
        let (outcome, isFirst) = state.withLock { state in
            let outcome = state.next[group].flatMap(\.self) ?? Outcome()
            return (outcome, state.next.updateValue(outcome, forKey: group) == nil)
        }
        if isFirst { tasks.start { await self.runWaits(of: group, on: connection) } }
        try await outcome.value().get()
    }

    private func runWaits(of group: Group, on connection: RedisConnection) async {
        while let outcome = takeNext(of: group) {
            do {
                try await StorageWait(calls: main, connection: connection, tasks: tasks).run(group.plan)
                outcome.open(.success(()))
            } catch let failure as RequestFailure where failure.wasNotCarriedOut {
                // These two errors would tell the caller that its write has had no effect.
                outcome.open(.failure(RequestFailure.unanswered("the connection ended before the write was kept")))
            } catch let error as RESPError {
                outcome.open(.failure(UnconfirmedWrite("the write is not confirmed: \(excerpt("\(error)"))")))
            } catch {
                outcome.open(.failure(error))
            }
        }
    }

    private func takeNext(of group: Group) -> Outcome? {
        state.withLock { state in
            let outcome = state.next[group].flatMap(\.self)
            state.next[group] = outcome == nil ? .none : .some(nil)
            return outcome
        }
    }
}
