import DistributedLocks

/// One `lead`: a campaign, and the term that follows it.
struct ServedTerm {
    let id: Int64
    let request: ExclusiveRequest
    let session: ServeSession

    /// Campaigns until it is elected.
    func run() async throws -> RequestResult {
        let election = session.service.election(request.name, value: request.label, ttl: request.ttl)
        var reportedKind: String?
        let lease = try await election.campaignThroughDenials { error in
            // Retries come every second, so only another kind of error is reported again.
            let kind = ServeFailure(error).kind
            guard kind != reportedKind else { return }
            reportedKind = kind
            session.warn("the campaign for \"\(request.name)\" has failed, and is retried: \(error)")
        }
        let hold = ServedHold(
            id: id,
            name: request.name,
            leases: LeaseGroup(leases: [lease]),
            grant: ServeEvent.Grant(of: [lease]),
            holdAtMost: nil,
            session: session
        )
        return .granted(hold)
    }
}
