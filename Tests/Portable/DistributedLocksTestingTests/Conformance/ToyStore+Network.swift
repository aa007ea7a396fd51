import DistributedLocks
import DistributedLocksTesting

/// The network between the client and the backend of a ``ToyStore``, which are one object.
struct ToyNetwork: FixtureNetwork {
    let store: ToyStore

    func holdRequests() async { await store.hold(requests: true) }

    func holdReplies() async { await store.hold(replies: true) }

    func cut() async { await store.hold() }

    func deliver() async { await store.deliver() }
}

extension ToyStore {
    /// The messages under way.
    struct Line {
        var holdsRequests = false
        var holdsReplies = false
        var requests: [LockRequest] = []
        var replies: [CheckedContinuation<Void, Never>] = []
        /// The owners whose claims were released, so that late copies are refused.
        var released: Set<OwnerID> = []
        /// The source of the tokens of the flawed store.
        var time: UInt64 = 1_000_000
    }

    func hold(requests: Bool = false, replies: Bool = false) {
        (line.holdsRequests, line.holdsReplies) = (requests, replies)
    }

    func deliver() {
        hold()
        for request in line.requests
        where flaw == .acceptsLateCopies || !line.released.contains(request.claim.owner) {
            var queue = self[request.claim.name]
            let entry = Entry(claim: request.claim, holder: request.holder, ttl: request.ttl)
            if queue.canHold(request.claim.mode, flaw) {
                _ = admit(entry, &queue)
            } else {
                queue.waiters.append(entry)
            }
            self[request.claim.name] = queue
        }
        line.requests = []
        for reply in line.replies { reply.resume() }
        line.replies = []
    }

    /// A request is under way, until its caller gives up.
    func send(_ request: LockRequest) async throws -> Acquisition {
        line.requests.append(request)
        let result = await withTaskCancellationHandler {
            await withCheckedContinuation { waits[request.claim.owner] = $0 }
        } onCancel: {
            Task { await self.end(request.claim.owner, .failure(CancellationError())) }
        }
        return try result.get()
    }

    /// A reply arrives, at once or when the network lets it.
    func arrive(_ acquisition: Acquisition, ttl: Duration) async -> Acquisition {
        guard line.holdsReplies else { return acquisition }
        await withCheckedContinuation { line.replies.append($0) }
        guard flaw == .countsFromArrival, case .granted(let grant) = acquisition else { return acquisition }
        let validity = validity(ttl, isTooLong: false)
        return .granted(
            Grant(claim: grant.claim, token: grant.token, validity: validity, lossSignal: grant.lossSignal)
        )
    }

    /// Answers to renewals arrive.
    func arrive(_ answers: [Renewal], _ requests: [RenewalRequest]) async -> [Renewal] {
        guard line.holdsReplies else { return answers }
        await withCheckedContinuation { line.replies.append($0) }
        guard flaw == .renewsFromArrival else { return answers }
        return zip(answers, requests).map { answer, request in
            guard case .confirmed = answer else { return answer }
            return .confirmed(validity(request.ttl, isTooLong: false))
        }
    }

    /// The clock of the backend is set back.
    func setClockBack(_ duration: Duration) {
        line.time -= min(line.time, UInt64(duration.components.seconds))
    }
}
