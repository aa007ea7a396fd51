public import DistributedLocks
import NetworkSupport

// Upgrades and downgrades of a held ZooKeeper lock. Each replaces the claim's nodes by those of the other mode
// (`ReaderWriterNodes`), and the claim has nodes in the queue throughout. A request whose reply is lost is repeated, so
// each step also recognizes the result of an earlier attempt.
//
// A claim is one request for a lock, and its owner is its ID. An upgrade turns a reader into the writer, and is refused
// if the lock has any other claim. A node's `czxid`, the ID of the transaction that made it, is the fencing token.
// `.badVersion` means that a forced release has written into the claim's nodes.

/// A held claim that is about to have other nodes.
private struct ChangingClaim {
    let owner: OwnerID
    let holder: Holder
    /// The nodes that it was known to have last.
    let nodes: ClaimNodes
    let modes: ReaderWriterNodes
}

/// The outcome of a change.
private enum Change {
    /// The claim has these nodes now.
    case held(ClaimNodes, isRefused: Bool = false)
    case lost(LossReason)
}

extension ZooKeeperStore {
    /// Upgrades or downgrades a held claim; see `LockStore.changeMode(of:to:)`.
    ///
    /// A reader and a writer have different nodes with the same sequence number, so that the claim keeps its place. A
    /// change is unavailable shortly before the sequence numbers of the lock overflow, after two billion claims.
    public func changeMode(of claim: LockClaim, to mode: LockMode) async throws -> ModeChange {
        let (owner, feature) = (claim.owner, "upgrading or downgrading this lock")
        guard capabilities.changesModes else { throw LockError.unsupported(store: label, feature: feature) }
        if mode != .shared { try claims.beginUpgrade(of: claim) }
        guard let holding = claims.beginChange(owner) else { return .notHeld }
        guard let modes = ReaderWriterNodes(holding.nodes, owner, recipe: configuration.recipe) else {
            claims.modeSettled(of: owner)
            claims.endChange(owner, holding.nodes)
            throw LockError.unsupported(store: label, feature: feature)
        }
        // Until the outcome is known, a release has to delete the nodes of both modes.
        claims.note(.known(modes.all), of: claim)
        let changing = ChangingClaim(owner: owner, holder: holding.holder, nodes: holding.nodes, modes: modes)
        let change = try await untilAnswered { deadline in
            try await mode == .shared ? downgrade(changing, until: deadline) : upgrade(changing, until: deadline)
        }
        return settle(changing, change)
    }

    private func settle(_ claim: ChangingClaim, _ change: Change) -> ModeChange {
        let (owner, modes, nodes) = (claim.owner, claim.modes, claim.nodes)
        switch change {
        case .lost(let reason):
            // What is left of the claim is deleted.
            claims.endChange(owner, ClaimNodes(sessionID: nodes.sessionID, czxid: nodes.czxid, paths: modes.all))
            claims.lost(owner, reason)
            return .notHeld
        case .held(let nodes, let isRefused):
            claims.modeSettled(of: owner)
            guard claims.endChange(owner, nodes) else { return .notHeld }
            watchNodes(of: owner)
            return isRefused ? .refused : .changed(nodes.token)
        }
    }

    /// - Returns: `nil` to be called again.
    private func downgrade(_ claim: ChangingClaim, until deadline: LeaseClock.Instant) async throws -> Change? {
        let (modes, session, token) = (claim.modes, claim.nodes.sessionID, claim.nodes.czxid)
        let data = NodeText.bytes(claim.owner, claim.holder, token: token)
        let reader = Change.held(ClaimNodes(sessionID: session, czxid: token, paths: modes.reader))
        let answers = try await ask(
            [
                modes.downgrade(data, access: access, version: claim.nodes.version),
                .exists(path: modes.reader[0]),
            ],
            deadline
        )
        guard answers[0].sessionID == session else { return .lost(.sessionEnded) }
        switch try failure(in: answers[0]) {
        case nil: return reader
        // The writer's nodes were added to those of the reader, and are not needed.
        case .nodeExists:
            let removal = try await ask([modes.stayReader()], deadline)
            return try failure(in: removal[0]) == nil ? reader : nil
        // An earlier request has been carried out, or the claim is gone.
        case .noNode: return try exists(answers[1]) != nil ? reader : .lost(.removed)
        case .badVersion: return .lost(.revoked)
        case let error?: throw error
        }
    }

    /// Adds the writer's nodes, so that later claims wait, and then checks whether the lock has other claims.
    ///
    /// - Returns: `nil` to be called again.
    private func upgrade(_ claim: ChangingClaim, until deadline: LeaseClock.Instant) async throws -> Change? {
        let (modes, session, directory) = (claim.modes, claim.nodes.sessionID, claim.nodes.directory)
        let data = NodeText.bytes(claim.owner, claim.holder)
        let answers = try await ask(
            [
                modes.announceWriter(data, access: access), .exists(path: modes.writer[0]),
                .getChildren(path: directory),
            ],
            deadline
        )
        guard answers[0].sessionID == session else { return .lost(.sessionEnded) }
        guard let made = try exists(answers[1]), case .children(let children) = try answers[2].result.get() else {
            switch try failure(in: answers[0]) {
            // An earlier request has been carried out, and another client has deleted one of the writer's nodes since.
            case .noNode, .nodeExists: return .lost(.removed)
            case .badVersion: return .lost(.revoked)
            case let error?: throw error
            case nil: return nil
            }
        }
        // Version 1, since `becomeWriter` writes into these nodes once.
        let writer = Change.held(ClaimNodes(sessionID: session, czxid: made.czxid, paths: modes.writer, version: 1))
        let existing = Set(children.filter { ContenderNode($0) != nil }.map { "\(directory)/\($0)" })
        // Another client has deleted one of them.
        guard existing.isSuperset(of: modes.writer) else { return .lost(.removed) }
        // An earlier request has been carried out, or another client has deleted the reader's nodes.
        if existing.isDisjoint(with: modes.reader) { return made.version > 0 ? writer : .lost(.removed) }
        let isAlone = existing.isSubset(of: modes.all)
        let removal = isAlone ? modes.becomeWriter(data) : modes.stayReader()
        switch try failure(in: try await ask([removal], deadline)[0]) {
        case nil: return isAlone ? writer : .held(claim.nodes, isRefused: true)
        case .noNode: return nil
        case .badVersion: return .lost(.revoked)
        case let error?: throw error
        }
    }

    /// Sends requests, and waits for all answers.
    private func ask(_ requests: [Operation], _ deadline: LeaseClock.Instant) async throws -> [Answer] {
        try await client.send(requests, until: deadline).map { try $0.get() }
    }

    /// Why a transaction has failed; `nil` if it has not.
    private func failure(in answer: Answer) throws -> ServerError? {
        guard case .results(let results) = try answer.result.get() else {
            throw LockError.storeFailed(store: label, reason: "it has not answered a transaction")
        }
        let errors = results.lazy.compactMap { result in if case .failed(let error) = result { error } else { nil } }
        // The other operations of a failed transaction report one of these two codes.
        return errors.first { $0 != .ok && $0 != .runtimeInconsistency }
    }

    /// What is known of a node; `nil` if there is none.
    private func exists(_ answer: Answer) throws -> Stat? {
        switch answer.result {
        case .success(.stat(let stat)): return stat
        case .failure(.noNode): return nil
        case .failure(let error): throw error
        case .success: throw LockError.storeFailed(store: label, reason: "it has not described a node")
        }
    }
}
