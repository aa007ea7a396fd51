import DistributedLocks

/// One `lead`: a campaign, and the term that follows it.
struct ServedTerm {
    let id: Int64
    let request: ExclusiveRequest
    let session: ServeSession

    /// Campaigns and leads until the task is cancelled. Returns the event `ended`.
    func run() async throws -> ServeEvent {
        let election = session.service.election(request.name, value: request.label, ttl: request.ttl)
        var reportedKind: String?
        let lease = try await election.campaignThroughDenials { error in
            // Retries come every second, so only another kind of error is reported again.
            let kind = ServeFailure(error).kind
            guard kind != reportedKind else { return }
            reportedKind = kind
            session.warn("the campaign for \"\(request.name)\" has failed, and is retried: \(error)")
        }
        let leases = LeaseGroup(leases: [lease])
        var hold = ServedHold(id: id, name: request.name, leases: leases, holdAtMost: nil, session: session)
        await hold.keep(reporting: ServeEvent.Grant(of: [lease]))
        return await hold.release()
    }
}
