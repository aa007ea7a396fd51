import Synchronization

// The fast path of the in-memory store: an uncontended exclusive lock is one small object, without a queue. A name is
// in `soleHolders` or has a queue in `records`, never both, or each of them could grant it. When the name needs a queue
// after all, its holder moves there and keeps its fencing token and its signals.
//
// A claim is one request for a lock, and `owner` is the unique ID of that request. The `requester` describes who asks.
// `observers.raise` tells those who watch a name that its state has changed.
extension MemoryStore {
    /// The holder of an exclusive lock that has no queue. Only stores whose claims never expire have such holders.
    ///
    /// The first operation that needs the name's queue, such as a second request, moves the holder into one.
    final class SoleHolder: GrantSignalSource {
        let owner: OwnerID
        let requester: Requester
        /// Only kept for the queue entry that the holder may become.
        let ttl: Duration
        let token: FencingToken
        /// Tell the holder that it has lost the lock, or that another request waits for it.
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

    /// Makes the queue of a name that has none. The caller holds the mutex, and stores the result in `records`.
    ///
    /// A sole holder becomes the queue's first entry: its request is replayed on the empty queue, which always grants
    /// it and never throws. `news` collects the effects on other entries, and so stays empty.
    func makeQueue(of name: LockName, _ state: inout State) throws(LockError) -> QueueRecord {
        var (record, news) = (QueueRecord(), QueueNews<Tag>())
        guard let sole = state.soleHolders.removeValue(forKey: name) else { return record }
        // The tag is this store's own data in a queue entry.
        let tag = Tag(ttl: sole.ttl, arrival: clock.now, waitingSince: sole.requester.waitingSince)
        let entry = QueueEntry(owner: sole.owner, mode: .exclusive, holder: sole.requester.holder, tag: tag)
        // The first token of an empty queue equals `floor`, so the holder keeps its token. `since` gives the start of
        // the hold: a sole holder was granted as soon as it asked.
        let context = QueueContext<Tag>(floor: sole.token, since: { $0.tag.waitingSince })
        if case .granted(let token, let place) = try record.queue.request(entry, mayWait: false, context, &news) {
            let claim = LockClaim(name: name, mode: .exclusive, owner: sole.owner)
            // Indexes the claim by its place in the queue, with the signals that its grant already has.
            state.claims.enter(claim, at: place, .held(token, HolderSignals(sole)))
        }
        return record
    }
}
