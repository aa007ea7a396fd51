public import DistributedLocks
import NetworkSupport

extension ZooKeeperStore: StoreFacets {
    package var isInterruptible: Bool { true }

    /// Acquires the claim, or waits in the queue for it; see `LockStore.acquire`.
    public func acquire(_ request: LockRequest) async throws -> Acquisition {
        try Task.checkCancellation()
        try claims.checkOpen()
        let nodes = try nodes(of: request.claim.name)
        keeper.claimBegan()
        defer { keeper.claimEnded() }
        var attempt = AcquireAttempt(request, now: clock.now, configuration.requestTimeout)
        let isImpatient = request.waitLimit == .none
        if isImpatient, !client.isConnected { try await connectOutlastingSlowLookup(&attempt) }
        if lacksAccess { try await readAccess { try await send($0, for: attempt, nil, isAbsolute: true) } }
        switch request.claim.mode {
        case .permit(let limit):
            let plan = PermitPlan(
                paths: nodes,
                limit: limit,
                owner: request.claim.owner,
                holder: request.holder,
                access: access
            )
            return try await runWithinBudget(attempt, PermitContender(plan, isImpatient: isImpatient))
        case .exclusive, .shared:
            let plan = ClaimPlan(
                directory: nodes.queue,
                semaphore: nodes,
                names: names(for: request.claim),
                data: NodeText.bytes(request.claim.owner, request.holder, isAsking: request.isAsking),
                access: access,
                directoryMode: configuration.recipe.keepsDirectories ? .persistent : .container
            )
            let contender = Contender(
                plan,
                isImpatient: isImpatient,
                describesHolder: request.onQueued != nil,
                verifiesNode: request.beginsLater
            )
            return try await runWithinBudget(attempt, contender)
        }
    }

    /// Where the nodes of a name are.
    ///
    /// - Throws: `LockError.invalid` for names that cannot have any.
    func nodes(of name: LockName) throws(LockError) -> LockNodes {
        let path = try paths.path(of: name)
        guard configuration.recipe != .kazooSemaphore || LockNodes.name(ofQueue: path) == nil else {
            throw .invalid(
                "with recipe=kazoo-semaphore no name may end like \"\(name)\", which is the queue of another one"
            )
        }
        return LockNodes(path, recipe: configuration.recipe)
    }

    /// The names of the nodes of a claim in the queue of its lock.
    func names(for claim: LockClaim) -> NodePrefixes {
        let kind: ContenderNode.Kind =
            switch claim.mode {
            case .exclusive: .exclusive
            case .shared: .shared
            case .permit: .permit
            }
        return NodePrefixes(claim.owner, recipe: configuration.recipe, kind: kind)
    }
}

extension ZooKeeperStore {
    /// The claims of a semaphore pass its queue one at a time anyway.
    package func sendsRuns(of mode: LockMode) -> Bool { mode == .exclusive || mode == .shared }
}

/// One acquire under way.
private struct AcquireAttempt {
    let request: LockRequest
    var effort: AcquireEffort
    /// The instant until which the claim waits in the queue; `nil` for no limit. A request without a wait limit still
    /// queues for half the request timeout, since others may pass through the queue of a free lock; the other half is
    /// for its withdrawal.
    var waitEnd: LeaseClock.Instant?
    /// See ``ClaimMachine/wasBlocked``.
    var wasBlocked = false

    /// Begins now.
    init(_ request: LockRequest, now: LeaseClock.Instant, _ requestTimeout: Duration) {
        self.request = request
        effort = AcquireEffort(request.waitLimit, now: now, requestTimeout: requestTimeout)
        waitEnd =
            switch request.waitLimit {
            case .none: now.advanced(by: requestTimeout / 2)
            case .until(let end): end
            case .unlimited: nil
            }
    }
}

extension ZooKeeperStore {
    /// How long to wait before asking the same again.
    static let pause = Duration.milliseconds(50)
    /// After this long a waiter reads the node that it waits for. Most waits are shorter, and need no such request.
    private static let longWait = Duration.milliseconds(100)
    /// How much earlier it may read that, together with other claims.
    private static let longWaitSlack = Duration.milliseconds(25)

    /// Runs a claim if the session has room for its nodes.
    private func runWithinBudget(_ attempt: AcquireAttempt, _ machine: some ClaimMachine) async throws -> Acquisition {
        let claim = attempt.request.claim
        try claims.beginAcquire(of: claim, bytes: machine.sessionBytes(below: configuration.chroot))
        defer { claims.endAcquire(of: claim.owner) }
        return try await run(attempt, machine)
    }

    /// Goes from step to step until the claim is held, or cannot be had.
    private func run(_ attempt: AcquireAttempt, _ machine: some ClaimMachine) async throws -> Acquisition {
        let owner = attempt.request.claim.owner
        var (attempt, contender) = (attempt, machine)
        var watches: ClaimWatches?
        // The connection on which the claim was last asked to look and did not need to; `nil` once it has sent
        // something.
        var lookedOn: Int?
        // Otherwise repeated attempts would collect watches.
        defer { if let watches { forget(watches) } }
        // A repeated request: what was made for the first one counts.
        var step = claims.nodes(of: owner) == nil ? contender.begin() : contender.search()
        while true {
            switch step {
            case .send(let operations):
                let watched = operations.flatMap(\.watchedPaths)
                if !watched.isEmpty {
                    if let watches { forget(watches) }
                    watches = ClaimWatches(at: watched) { [claims] in claims.lost(path: $0, .removed) }
                }
                lookedOn = nil
                step = contender.answered(try await send(operations, for: attempt, watches?.watch))
                attempt.wasBlocked = contender.wasBlocked
                if let nodes = contender.nodes { claims.note(.known(nodes), of: attempt.request.claim) }
            case .makeRoot:
                let creation = ChrootCreation(configuration.chroot, access: access)
                step = contender.rootAnswered(try await send(creation.operations, for: attempt, nil, isAbsolute: true))
            case .queued(let contention):
                attempt.request.onQueued?(contention)
                step = contender.wait()
            case .wait: step = try await wait(&contender, watches, for: &attempt, &lookedOn)
            // Another client has deleted its node just after the one before it, which the server may not know yet.
            case .holding(let nodes) where watches?.knowsDeleted(nodes.paths) == true:
                // Another node may get the same path, if the lock's node is made anew.
                if let old = watches.take() { forget(old) }
                step = contender.search()
            case .holding(let nodes):
                if let grant = grant(attempt.request, nodes, &watches) { return .granted(grant) }
                // An expired session fails the next request. If it is alive but still unproved after one confirmation,
                // wait before asking again.
                if contender.isConfirmed { try await clock.sleep(for: Self.pause) }
                step = contender.confirm()
            case .left(let contention):
                claims.remove(owner)
                return .unavailable(contention)
            case .failed(let failure):
                attempt.request.turn?.attemptFailed()
                // The server created nothing, so there is nothing to clean up.
                if contender.isTurnedDown { claims.remove(owner) }
                if case .request(.overdue) = failure { throw overdue(attempt) }
                guard try await isWorthAnother(failure, attempt) else { throw translate(failure) }
                step = contender.search()
            }
        }
    }

    /// Lets the claim wait until something happens.
    private func wait(
        _ contender: inout some ClaimMachine,
        _ watches: ClaimWatches?,
        for attempt: inout AcquireAttempt,
        _ lookedOn: inout Int?
    ) async throws -> ClaimStep {
        // A claim waits only with a watch.
        guard let watches else { return contender.woken(by: nil) }
        let reason = try await end(of: watches, for: attempt, lookedOn)
        attempt.effort.wake(at: clock.now)
        switch reason {
        case .woken(let event): return contender.woken(by: event)
        case .unsure:
            let connection = claims.connection
            lookedOn = connection
            return contender.unsure(on: connection)
        case .outOfTime: return contender.outOfTime()
        case .failed(let error): throw error
        }
    }

    /// Sends what the contender wants. What it makes is noted before it can be made.
    private func send(
        _ operations: [Operation],
        for attempt: AcquireAttempt,
        _ watch: Watch?,
        isAbsolute: Bool = false
    ) async throws -> [RequestBatch.Outcome] {
        try claims.checkOpen()
        let requests = operations.map { ($0, $0.watchedPaths.isEmpty ? nil : watch) }
        while true {
            guard attempt.effort.mayRepeat(at: clock.now) else { throw overdue(attempt) }
            do {
                try await awaitConnection(for: attempt)
                let deadline = attempt.effort.replyDeadline(at: clock.now)
                return try await client.send(requests, until: deadline, isAbsolute: isAbsolute) {
                    guard operations.contains(where: \.makesNodes) else { return }
                    try attempt.request.turn?.beginAttempt(on: claims.attachments)
                    // This holds for a claim with known nodes too: new nodes are made only after the old ones have
                    // gone.
                    claims.note(.uncertain, of: attempt.request.claim)
                }
            } catch let early as OutOfTurn {
                let deadline = attempt.effort.replyDeadline(at: clock.now)
                _ = try await early.wait(until: deadline, on: clock, attempt.request.interruption)
            } catch LockError.unreachable where client.hasBeenAttached && attempt.effort.isPatient(at: clock.now) {
                continue
            } catch {
                throw translate(error)
            }
        }
    }

    /// Connects for a request without a wait. If a DNS lookup is slow, the request gets more time.
    private func connectOutlastingSlowLookup(_ attempt: inout AcquireAttempt) async throws {
        do {
            return try await translatingErrors { try await awaitConnection(for: attempt) }
        } catch let error as LockError {
            guard case .unreachable = error, let limit = lookups.limit(ofRequestAt: attempt.effort.start) else {
                throw error
            }
            attempt.effort = attempt.effort.outlastingLookup(until: limit)
        }
        try await translatingErrors { try await awaitConnection(for: attempt) }
        attempt.waitEnd = clock.now.advanced(by: configuration.requestTimeout / 2)
    }

    /// Throws if the service has closed, so that no retry outlasts it.
    private func awaitConnection(for attempt: AcquireAttempt) async throws {
        let interruption = attempt.request.interruption
        try interruption.check()
        guard !client.isConnected else { return }
        let wait = attempt.effort.connectionWait(at: clock.now)
        try await interruption.running { [client] in try await client.attached(wait) }
    }

    /// Waits for the next thing that ends a wait.
    ///
    /// - Parameters:
    ///   - watches: The claim's watches.
    ///   - attempt: How long it waits.
    ///   - connection: The connection on which it does not need to look; `nil` if that is not known.
    /// - Returns: The end.
    /// - Throws: `CancellationError`.
    private func end(of watches: ClaimWatches, for attempt: AcquireAttempt, _ connection: Int?) async throws -> WaitEnd
    {
        let ends = watches.ends
        var tickets: [Timers.Ticket] = []
        if let end = attempt.waitEnd { tickets.append(timers.schedule(at: end) { ends.yield(.outOfTime) }) }
        if connection == nil {
            let end = clock.now.advanced(by: Self.longWait)
            tickets.append(timers.schedule(at: end, slack: Self.longWaitSlack) { ends.yield(.unsure) })
        }
        defer { for ticket in tickets { timers.cancel(ticket) } }
        claims.beginWait(of: attempt.request.claim, ends, knowing: connection)
        defer { claims.endWait(of: attempt.request.claim.owner) }
        let listener = attempt.request.interruption.listen { ends.yield(.failed(CancellationError())) }
        defer { attempt.request.interruption.stopListening(listener) }
        var iterator = watches.stream.makeAsyncIterator()
        guard let end = await iterator.next() else { throw CancellationError() }
        return end
    }

    /// Forgets watches that a claim needs no more. Those on the nodes of a holder go with these.
    private func forget(_ watches: ClaimWatches, except own: [String] = []) {
        let paths = watches.unfired.filter { !own.contains($0) }
        if !paths.isEmpty { client.forget(watches.watch, at: paths) }
    }

    /// Hands the lock out, if the session certainly lives for a while, and no other client is known to have deleted the
    /// nodes.
    private func grant(_ request: LockRequest, _ nodes: ClaimNodes, _ watches: inout ClaimWatches?) -> Grant? {
        let (view, now) = (client.view, clock.now)
        guard let deadline = view.deadline(ofLockIn: nodes.sessionID, at: now) else { return nil }
        guard let signals = hold(request.claim, nodes, request.holder, isShown: !request.isAsking) else { return nil }
        if let current = watches.take() {
            forget(current, except: nodes.paths)
            if current.knowsDeleted(nodes.paths) {
                giveUp(request.claim.owner)
                return nil
            }
        }
        if view.isShort(deadline, at: now) { keeper.proveNow() }
        return signals.grant(request.claim, nodes.token, .until(deadline))
    }

    /// The error of an acquire whose request was not answered in time.
    private func overdue(_ attempt: AcquireAttempt) -> any Error {
        attempt.effort.timeout(
            of: attempt.request.claim.name,
            Contention(),
            wasBlocked: attempt.wasBlocked,
            at: clock.now,
            lastAnswer: client.lastAnswer,
            requests: claims.unsettledCount
        ) ?? translate(RequestFailure.overdue)
    }

    /// Whether a failure is one that passes.
    private func isWorthAnother(_ failure: ClaimFailure, _ attempt: AcquireAttempt) async throws -> Bool {
        guard case .server(let error) = failure, error.isTransient else { return false }
        guard attempt.effort.isPatient(at: clock.now.advanced(by: Self.pause)) else { return false }
        try await clock.sleep(for: Self.pause)
        return true
    }
}

extension LockRequest {
    /// Whether the claim's nodes say that it does not want to wait. The node of a permit is there only while that is
    /// held.
    fileprivate var isAsking: Bool {
        if case .permit = claim.mode { false } else { waitLimit == .none }
    }
}

extension Operation {
    /// Whether it makes nodes that have to be removed again.
    fileprivate var makesNodes: Bool {
        switch self {
        case .create(_, _, _, .ephemeralSequential): true
        case .multi(let operations): operations.contains { if case .create = $0 { true } else { false } }
        default: false
        }
    }
}
