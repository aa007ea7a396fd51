public import DistributedLocks

extension ZooKeeperStore {
    /// A lock that is held for this long is watched, so that its holder learns at once of the deletion of its node.
    /// Most locks are released earlier, and cost no request for a watch.
    private static let unwatchedTime = Duration.milliseconds(100)
    /// How much earlier the watch may be set, together with the watches of other locks.
    private static let firstLookSlack = Duration.milliseconds(25)

    /// Keeps a lock that is held in mind. `isShown` says whether its nodes show that it is held, as those of claims
    /// that did not want to wait do not.
    ///
    /// - Returns: The signals for the holder; `nil` if the store is closed, or the session has ended meanwhile.
    func hold(_ claim: LockClaim, _ nodes: ClaimNodes, _ holder: Holder, isShown: Bool) -> HolderSignals? {
        let owner = claim.owner
        let watch = Watch { [weak self] event in
            // The end of a session is a loss of all its locks, which the table reports.
            guard let self, let event else { return }
            if event.kind == .deleted { claims.lost(path: event.path, .removed) } else { watchNodes(of: owner) }
        }
        let firstLook = timers.schedule(
            at: clock.now.advanced(by: Self.unwatchedTime),
            slack: Self.firstLookSlack
        ) { [weak self] in
            if !isShown { self?.show(owner) }
            self?.watchNodes(of: owner)
        }
        let holding = ZooKeeperClaims.Holding(nodes: nodes, holder: holder, watch: watch, watchTimer: firstLook) {
            [weak self] nodes, reason in self?.clear(owner, nodes, after: reason)
        }
        // The session may have ended since it was looked at, before this holder was known to the store.
        guard let signals = claims.hold(claim, holding), client.view.id == nodes.sessionID else {
            giveUp(owner)
            return nil
        }
        return signals
    }

    /// A claim is given back, or could not be held.
    ///
    /// - Returns: The nodes that the ensemble may have of it.
    @discardableResult
    func giveUp(_ owner: OwnerID) -> ZooKeeperClaims.Nodes? {
        let claim = claims.giveUp(owner)
        timers.cancel(claim?.holding?.watchTimer)
        return claim?.nodes
    }

    /// Shows others that a lock is held: those that do not want to wait would stay, to see whether its claim is about
    /// to leave.
    ///
    /// The rights to the nodes are set to what they are, since that wakes no waiter.
    private func show(_ owner: OwnerID) {
        guard let paths = claims.holding(of: owner)?.nodes.paths else { return }
        tasks.start { [weak self] in
            guard let self else { return }
            let requests = paths.map { Operation.setAccess(path: $0, access: access) }
            _ = try? await client.send(requests, until: requestDeadline)
        }
    }

    /// Watches the nodes of a lock that is still held.
    func watchNodes(of owner: OwnerID) {
        guard claims.holding(of: owner) != nil else { return }
        tasks.start { [weak self] in
            guard let self, let holding = claims.holding(of: owner), !holding.isChanging else { return }
            let deadline = requestDeadline
            do {
                let looks = holding.nodes.paths.map { (Operation.getData(path: $0, watch: true), holding.watch) }
                for (path, outcome) in zip(holding.nodes.paths, try await client.send(looks, until: deadline)) {
                    try seen(path, outcome)
                }
            } catch {
                // There is no connection, or none that works. The lock counts until its deadline, and is looked at
                // again.
                timers.schedule(at: clock.now.advanced(by: client.view.times.proofInterval)) { [weak self] in
                    self?.watchNodes(of: owner)
                }
            }
        }
    }

    /// A node of a lock that is held has been looked at.
    private func seen(_ path: String, _ outcome: RequestBatch.Outcome) throws {
        switch try outcome.get().result {
        case .failure(.noNode): claims.lost(path: path, .removed)
        case .failure(let error): throw error
        case .success(.data(let data, let stat)):
            if NodeText(data, stat).isRevoked { claims.lost(path: path, .revoked) }
        case .success: return
        }
    }

    /// Deletes the remaining nodes of a lost lock. A holder that has lost its lock does not release it.
    private func clear(_ owner: OwnerID, _ nodes: ClaimNodes, after reason: LossReason) {
        guard reason == .revoked || nodes.paths.count > 1 else { return claims.cleared(nodes, of: owner) }
        tasks.start { [weak self] in
            // With the session, all its nodes go.
            while let self, client.view.id == nodes.sessionID {
                let deadline = requestDeadline
                if (try? await delete(nodes.paths, until: deadline)) != nil { break }
                guard await tasks.pause(for: client.view.times.proofInterval, on: clock) else { break }
            }
            self?.claims.cleared(nodes, of: owner)
        }
    }

    /// Returns how long the session is known to be valid, for all leases alike; see `LockStore.renew`.
    ///
    /// No request is sent: heartbeats confirm the session in the background as long as the store has a holder.
    public func renew(_ requests: [RenewalRequest]) async -> [Renewal] {
        let view = client.view
        let now = clock.now
        return requests.map { request in
            guard let holding = claims.holding(of: request.claim.owner) else {
                return .refused(claims.isClosed ? .closed : .removed)
            }
            let renewal = view.renewal(ofLockIn: holding.nodes.sessionID, store: label, at: now)
            // What keeps the connection from coming back says more than that nothing has been heard.
            if case .unknown = renewal, let error = client.lastError, !view.isAttached { return .unknown(error) }
            return renewal
        }
    }
}
