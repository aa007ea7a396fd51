import DistributedLocks
import NetworkSupport

/// What is below a name that is used as a semaphore.
struct SemaphoreView: Hashable, Sendable {
    /// The number of permits that is written there; `nil` if none is.
    let limit: Int?
    /// Whether the number can be written there: the node does not have other data.
    let isLimitFree: Bool
    /// The nodes of the permits that are held.
    let leases: [String]
    /// The session that has looked.
    let sessionID: Int64

    /// Reads the answers: the data of the name's node, and the list of permits; `nil` if they do not say it.
    init?(_ outcomes: [RequestBatch.Outcome]) {
        guard outcomes.count == 2, case .success(let last) = outcomes[1] else { return nil }
        let data: [UInt8]
        switch outcomes[0].answered {
        case .success(.data(let written, _)): data = written
        case .failure(.noNode): data = []
        default: return nil
        }
        switch last.result {
        case .success(.children(let nodes)): leases = LockNodes.inOrder(nodes)
        case .failure(.noNode): leases = []
        default: return nil
        }
        limit = PermitPlan.limit(data)
        isLimitFree = data.isEmpty || limit != nil
        sessionID = last.sessionID
    }
}

extension PermitContender {
    func mismatch(_ semaphore: SemaphoreView) -> ClaimFailure? {
        guard let limit = semaphore.limit, limit != plan.limit, !semaphore.leases.isEmpty else { return nil }
        return .otherLimit(limit, wanted: plan.limit)
    }

    /// Counts the permits that are held.
    ///
    /// - Parameter isWatching: Whether to set a watch on them: all were held a moment ago.
    /// - Returns: What to do.
    mutating func look(isWatching: Bool) -> Step {
        phase = .looking(isWatching: isWatching)
        return .send(looks(isWatching: isWatching))
    }

    func looks(isWatching: Bool) -> [Operation] {
        [.getData(path: plan.paths.name), .getChildren(path: plan.paths.permits, watch: isWatching)]
    }

    mutating func looked(isWatching: Bool, _ outcomes: [Outcome]) throws(Detour) -> Step {
        guard let semaphore = SemaphoreView(outcomes) else {
            for outcome in outcomes { _ = try answer(outcome) { $0.look(isWatching: isWatching) }.reply() }
            throw .unexpected("the server has not described a semaphore")
        }
        guard semaphore.sessionID == turn.own?.sessionID else { return again() }
        if let failure = mismatch(semaphore) { return leave(because: failure) }
        guard semaphore.leases.count >= plan.limit else {
            writesLimit = semaphore.isLimitFree && semaphore.limit != plan.limit
            return take()
        }
        wasFull = true
        if isImpatient { return leave() }
        return isWatching ? rest(.permit) : look(isWatching: true)
    }

    /// Adds the permit, and makes way for the next in the queue.
    private mutating func take() -> Step {
        guard let place = turn.own, plan.mutex == nil || mutex?.own != nil else { return again() }
        phase = .taking
        let limit = writesLimit ? [MultiOperation.setData(path: plan.paths.name, data: plan.limitText)] : []
        let deletions = (place.paths + (mutex?.own?.paths ?? [])).map { MultiOperation.delete(path: $0) }
        return .send([
            .multi([plan.creation(token: place.czxid)] + limit + deletions), .getChildren(path: plan.paths.permits),
        ])
    }

    mutating func taken(_ outcomes: [Outcome]) throws(Detour) -> Step {
        if case .failure(.notSent) = outcomes[0] { return take() }
        let answer = try answer(outcomes[0]) { $0.search() }
        guard let place = turn.own, let results = try answer.reply()?.results() else { return again() }
        guard case .created(let path)? = results.first else { return notTaken(results) }
        lease = ClaimNodes(sessionID: answer.sessionID, czxid: place.czxid, paths: [path])
        return try counted(outcomes[1])
    }

    private mutating func notTaken(_ results: [MultiResult]) -> Step {
        let errors = results.map { $0.error ?? .ok }
        guard let index = errors.firstIndex(where: { $0 != .ok && $0 != .runtimeInconsistency }) else {
            return .failed(.unexpected("the server has not reported why it created no permit"))
        }
        guard errors[index] == .noNode else { return .failed(.server(errors[index])) }
        // Without its place in the queue or the mutex, which others have deleted, the claim begins anew.
        guard index == 0 else { return again() }
        phase = .makingLeases
        return .send([.create(path: plan.paths.permits, data: [], access: plan.access, mode: plan.directoryMode)])
    }

    mutating func leasesMade(_ outcome: Outcome) throws(Detour) -> Step {
        let answer = try answer(outcome) { $0.take() }
        if case .failure(.nodeExists) = answer.result { return take() }
        return try answer.reply() == nil ? again() : take()
    }

    /// The permits were listed after this one was added. Another program may have added one without the mutex: after a
    /// long pause, say, in which its session has ended.
    mutating func counted(_ outcome: Outcome) throws(Detour) -> Step {
        phase = .counting
        let answer = try answer(outcome) { .send([.getChildren(path: $0.plan.paths.permits)]) }
        guard let lease, answer.sessionID == lease.sessionID, let reply = try answer.reply() else { return again() }
        return try reply.children().count <= plan.limit ? .holding(lease) : clear(lease.paths)
    }

    mutating func confirmed(_ outcome: Outcome) throws(Detour) -> Step {
        let answer = try answer(outcome) { $0.confirm() }
        guard let lease, answer.sessionID == lease.sessionID, let results = try answer.reply()?.results() else {
            return again()
        }
        return results == [.done] ? .holding(lease) : again()
    }
}
