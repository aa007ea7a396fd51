import Synchronization

// The fast path of the in-memory store: an uncontended exclusive lock is one small object, without a queue. A name is
// in `soleHolders` or has a queue in `records`, never both. A claim is one request for a lock, and its owner is its ID.
extension MemoryStore {
    /// The exclusive holder of a name whose claim does not expire. The name gets a queue only if anything but this
    /// holder's release happens to it.
    final class SoleHolder: GrantSignalSource {
        let owner: OwnerID
        let requester: Requester
        let ttl: Duration
        let token: FencingToken
        private let signals = LazySignals()

        init(_ request: borrowing LockRequest, token: FencingToken) {
            owner = request.claim.owner
            requester = request.requester
            ttl = request.ttl
            self.token = token
        }

        var lossSignal: LossSignal { signals.loss }
        var contentionSignal: ContentionSignal { signals.contention }
        func reportLoss(to listener: any LossListener) { signals.reportLoss(to: listener) }
    }

    /// Grants a name that is not in use; `nil` if the request needs a queue.
    func holdAlone(_ request: LockRequest) -> Grant? {
        guard case .exclusive = request.claim.mode, !capabilities.lifetime.expires else { return nil }
        let name = request.claim.name
        let sole = state.withLock { state -> SoleHolder? in
            guard !state.claims.isClosed, state.records[name] == nil else { return nil }
            let new = SoleHolder(request, token: FencingToken(rawValue: state.lastToken.rawValue + 1))
            // One lookup serves the usual case. If the name was held, its holder is put back.
            if let present = state.soleHolders.updateValue(new, forKey: name) {
                state.soleHolders[name] = present
                return nil
            }
            state.lastToken = new.token
            return new
        }
        guard let sole else { return nil }
        observers.raise(name)
        return Grant(claim: request.claim, token: sole.token, validity: .unlimited, signals: sole)
    }

    /// Removes a claim if it holds its name without a queue.
    func removeSoleHolder(_ claim: LockClaim) -> Bool {
        let isRemoved = state.withLock { state in
            guard let sole = state.soleHolders.removeValue(forKey: claim.name) else { return false }
            if sole.owner != claim.owner { state.soleHolders[claim.name] = sole }
            return sole.owner == claim.owner
        }
        if isRemoved { observers.raise(claim.name) }
        return isRemoved
    }

    /// Makes the queue of a name that has none. A sole holder moves into the queue, and keeps the signals of its grant.
    func makeQueue(of name: LockName, _ state: inout State) throws(LockError) -> QueueRecord {
        var (record, news) = (QueueRecord(), QueueNews<Tag>())
        guard let sole = state.soleHolders.removeValue(forKey: name) else { return record }
        let tag = Tag(ttl: sole.ttl, arrival: clock.now, waitingSince: sole.requester.waitingSince)
        let entry = QueueEntry(owner: sole.owner, mode: .exclusive, holder: sole.requester.holder, tag: tag)
        let context = QueueContext<Tag>(floor: sole.token, since: { $0.tag.waitingSince })
        if case .granted(let token, let place) = try record.queue.request(entry, mayWait: false, context, &news) {
            let claim = LockClaim(name: name, mode: .exclusive, owner: sole.owner)
            state.claims.enter(claim, at: place, .held(token, HolderSignals(sole)))
        }
        return record
    }
}
