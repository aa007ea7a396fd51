import DistributedLocks

@testable import ZooKeeperLocks

/// The transitions of the search. Each client is the product's ``Contender``; this type stands for the server, the network
/// and the store's loop in `ZooKeeperStore+Acquire.swift`.
struct RecipeModel {
    let bounds: RecipeBounds
    let flaw: RecipeFlaw?
    let table = ContenderTable()

    var initialState: RecipeState {
        let clients = bounds.kinds.indices.map { RecipeState.Client(contender: table.add(contender(of: $0))) }
        return RecipeState(clients: clients, faultsLeft: bounds.faults)
    }

    private func contender(of client: Int) -> Contender {
        let owner = OwnerID(high: UInt64(client), low: UInt64(client))
        let plan = ClaimPlan(
            directory: LockDirectory.path,
            semaphore: nil,
            names: NodePrefixes(owner, recipe: bounds.recipe, kind: bounds.kinds[client]),
            data: [],
            access: [],
            directoryMode: .persistent
        )
        return Contender(
            plan,
            isImpatient: false,
            describesHolder: bounds.hasExtraReads,
            verifiesNode: bounds.hasExtraReads
        )
    }

    // MARK: What is possible

    func allows(_ action: RecipeAction, of index: Int, in state: RecipeState) -> Bool {
        if action.isFault, state.faultsLeft == 0 { return false }
        let client = state.clients[index]
        switch action {
        case .begin:
            return client.phase == .new && isNextToBegin(index, in: state)
        case .serve, .loseRequests, .loseReplies:
            return !client.isExpired && nextRequest(of: client) != nil
        case .delayRequest:
            return !client.isExpired && nextRequest(of: client)?.isWrite == true
        case .readEvent:
            return isWaiting(client) && !client.events.isEmpty
        case .timeOut:
            return isWaiting(client)
        case .checkPredecessor:
            return bounds.hasExtraReads && isWaiting(client) && !client.isExpired
        case .reconnect:
            return isWaiting(client) && !client.isExpired
        case .release:
            return client.phase == .holding
        case .runLateRequest:
            return client.lateRequest != nil
        case .noticeExpiry:
            return client.isExpired
        case .expireSession:
            return !client.isExpired && (client.phase == .contending || client.phase == .holding)
        case .cancel:
            return client.phase == .contending
        }
    }

    /// Clients of one kind begin in the order of their numbers. Other orders only mirror these runs.
    private func isNextToBegin(_ index: Int, in state: RecipeState) -> Bool {
        !(0..<index).contains { bounds.kinds[$0] == bounds.kinds[index] && state.clients[$0].phase == .new }
    }

    func isWaiting(_ client: RecipeState.Client) -> Bool {
        guard client.phase == .contending, case .wait = table[client.contender].step else { return false }
        return true
    }

    private func requests(of client: RecipeState.Client) -> [Operation] {
        guard client.phase == .contending, case .send(let operations) = table[client.contender].step else { return [] }
        return operations
    }

    private func nextRequest(of client: RecipeState.Client) -> Operation? {
        let requests = requests(of: client)
        return requests.isEmpty ? nil : requests[client.outcomes.count]
    }

    // MARK: What happens

    func apply(_ action: RecipeAction, to index: Int, in state: inout RecipeState) throws(RecipeViolation) {
        if action.isFault { state.faultsLeft -= 1 }
        switch action {
        case .begin:
            state.clients[index].phase = .contending
            try tell(.begin, to: index, in: &state)
        case .serve:
            serveNextRequest(of: index, in: &state)
            let client = state.clients[index]
            if client.outcomes.count == requests(of: client).count { try endStep(of: index, in: &state) }
        case .readEvent:
            try readEvent(index, in: &state)
        case .checkPredecessor:
            try tell(.unsure(connection: state.clients[index].connection), to: index, in: &state)
        case .timeOut:
            try tell(.outOfTime, to: index, in: &state)
        case .release, .cancel:
            removeNodes(of: index, in: &state)
            finish(index, in: &state)
        case .runLateRequest:
            runLateRequest(of: index, in: &state)
        case .loseRequests:
            reconnect(index, in: &state)
            try endStep(of: index, in: &state)
        case .loseReplies:
            serveNextRequest(of: index, in: &state)
            state.clients[index].outcomes = []
            reconnect(index, in: &state)
            try endStep(of: index, in: &state)
        case .delayRequest:
            state.clients[index].lateRequest = nextRequest(of: state.clients[index])
            reconnect(index, in: &state)
            try endStep(of: index, in: &state)
        case .reconnect:
            reconnect(index, in: &state)
        case .expireSession:
            state.clients[index].isExpired = true
            removeNodes(of: index, in: &state)
        case .noticeExpiry:
            try noticeExpiry(index, in: &state)
        }
        try checkInvariants(of: state)
    }

    // MARK: The server

    private func serveNextRequest(of index: Int, in state: inout RecipeState) {
        guard let request = nextRequest(of: state.clients[index]) else { return }
        // A transaction passes the leader, which from then on refuses requests of the former connection.
        let isBarrier = request == .multi([.check(path: LockDirectory.path)])
        if request.isWrite, !(isBarrier && flaw == .searchesWithoutBarrier) { state.clients[index].lateRequest = nil }

        let session = state.clients[index].session
        let result = state.directory.run(request, client: index, session: session)
        state.clients[index].outcomes.append(.answer(result, session: session))
        if case .watch(let paths) = request { watch(paths, for: index, in: &state) }
        fireWatches(in: &state)
    }

    private func runLateRequest(of index: Int, in state: inout RecipeState) {
        guard let request = state.clients[index].lateRequest.take() else { return }
        _ = state.directory.run(request, client: index, session: state.clients[index].session)
        fireWatches(in: &state)
    }

    private func watch(_ paths: [String], for index: Int, in state: inout RecipeState) {
        for path in paths {
            if state.directory.contains(path) {
                state.clients[index].watches.append(path)
            } else if flaw != .watchesMissingNode {
                state.clients[index].events.append(WatchEvent(kind: .deleted, path: path, isBelated: true))
            }
        }
    }

    private func removeNodes(of index: Int, in state: inout RecipeState) {
        state.clients[index].lateRequest = nil
        state.directory.removeNodes(of: index)
        fireWatches(in: &state)
    }

    private func fireWatches(in state: inout RecipeState) {
        for index in state.clients.indices where !state.clients[index].isExpired {
            for path in state.clients[index].watches where !state.directory.contains(path) {
                state.clients[index].watches.removeAll { $0 == path }
                state.clients[index].events.append(WatchEvent(kind: .deleted, path: path))
            }
        }
    }

    // MARK: The store

    private func reconnect(_ index: Int, in state: inout RecipeState) {
        state.clients[index].connection += 1
        for event in state.clients[index].events.indices { state.clients[index].events[event]?.isBelated = true }
    }

    /// Gives the contender its outcomes. Requests that have none yet are unanswered.
    private func endStep(of index: Int, in state: inout RecipeState) throws(RecipeViolation) {
        let client = state.clients[index]
        let unanswered = requests(of: client).dropFirst(client.outcomes.count)
        let outcomes = client.outcomes + unanswered.map { outcome(ofUnanswered: $0, in: client.session) }
        state.clients[index].outcomes = []
        try tell(.answered(outcomes), to: index, in: &state)
    }

    private func outcome(ofUnanswered request: Operation, in session: Int64) -> ContenderTable.Outcome {
        switch (flaw, request) {
        case (.retriesCreate, .create): .notSent
        case (.trustsLostDelete, .delete): .answer(.success(.done), session: session)
        default: .unanswered
        }
    }

    private func readEvent(_ index: Int, in state: inout RecipeState) throws(RecipeViolation) {
        let event = state.clients[index].events.removeFirst()
        let contender = table[state.clients[index].contender].contender
        if flaw == .holdsWhenPredecessorLeaves, let event, let own = contender.own,
            case .waiting(_, event.path) = contender.phase
        {
            return try grant(own, to: index, in: &state)
        }
        try tell(.woken(event), to: index, in: &state)
    }

    private func noticeExpiry(_ index: Int, in state: inout RecipeState) throws(RecipeViolation) {
        let client = state.clients[index]
        state.clients[index].isExpired = false
        state.clients[index].session += 1
        state.clients[index].watches = []
        if !client.watches.isEmpty, flaw != .ignoresExpiry { state.clients[index].events.append(nil) }
        if client.phase == .holding {
            finish(index, in: &state)
        } else if !isWaiting(client) {
            try endStep(of: index, in: &state)
        }
    }

    private func tell(_ input: ContenderTable.Input, to index: Int, in state: inout RecipeState) throws(RecipeViolation)
    {
        let next = table.state(after: input, in: state.clients[index].contender)
        state.clients[index].contender = next
        switch table[next].step {
        case .send(let requests) where requests.contains { !$0.watchedPaths.isEmpty }:
            // New watches replace the former ones, with their unread events.
            state.clients[index].watches = []
            state.clients[index].events = []
        case .send, .wait:
            break
        case .holding(let nodes):
            try grant(nodes, to: index, in: &state)
        case .left:
            finish(index, in: &state)
        case .makeRoot, .queued, .failed:
            throw .unexpectedStep(table[next].step)
        }
    }

    /// The store grants only in a session whose deadline has not passed. The search assumes that the deadline is right.
    private func grant(_ nodes: ClaimNodes, to index: Int, in state: inout RecipeState) throws(RecipeViolation) {
        let client = state.clients[index]
        let isAlive = !client.isExpired && nodes.sessionID == client.session
        guard isAlive || flaw == .grantsWithoutSession else { return try tell(.confirm, to: index, in: &state) }
        let token = flaw == .tokenFromSession ? nodes.sessionID : nodes.czxid
        try checkGrant(of: nodes, token: token, to: index, in: state)
        state.lastToken = max(state.lastToken, token)
        if bounds.kinds[index] == .exclusive { state.lastWriterToken = token }
        state.clients[index].phase = .holding
        state.clients[index].watches = []
        state.clients[index].events = []
    }

    /// Forgets all but a late request, so that runs which differ only in a finished client's past become one state.
    private func finish(_ index: Int, in state: inout RecipeState) {
        let lateRequest = state.clients[index].lateRequest
        state.clients[index] = RecipeState.Client(phase: .done, contender: 0, lateRequest: lateRequest)
    }
}
