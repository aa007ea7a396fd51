import NetworkSupport

/// One round of questions to the sentinels, and what their answers mean together: a value without I/O.
///
/// A primary is trusted if more than half of the known sentinels name it. The known ones are those of the URL, and
/// those that the answers name. A sentinel in TILT counts only if all known sentinels agree: then no sentinel knows of
/// a failover that it could have missed.
struct SentinelPoll: Sendable {
    private let listed: [ServerName]
    private var reports: [(sentinel: ServerName, report: SentinelReport)] = []
    private var failures: [ConnectionFailure] = []

    /// Begins a poll without answers, with the sentinels of the URL.
    init(listed: [ServerName]) {
        self.listed = listed
    }

    /// A sentinel has answered, or has failed.
    mutating func note(_ result: Result<SentinelReport, ConnectionFailure>, of sentinel: ServerName) {
        switch result {
        case .success(let report): reports.append((sentinel, report))
        case .failure(let failure): failures.append(failure)
        }
    }

    /// The different primaries that the answers name.
    var candidates: Set<HostAddress> { Set(reports.compactMap(\.report.primary)) }

    /// Counts a host name and its address as the same primary, under the name: a certificate is for that.
    ///
    /// - Parameter found: The addresses of each candidate.
    mutating func unite(by found: [HostAddress: Set<HostAddress>]) {
        // An address is among its own addresses, and a name is not.
        let order = found.sorted {
            ($0.value.contains($0.key) ? 1 : 0, $0.key.host) < ($1.value.contains($1.key) ? 1 : 0, $1.key.host)
        }
        for index in reports.indices {
            guard let own = reports[index].report.primary.flatMap({ found[$0] }),
                let same = order.first(where: { !$0.value.isDisjoint(with: own) })
            else { continue }
            reports[index].report.primary = same.key
        }
    }

    /// The primary that may be trusted; `nil` if there is none yet.
    var primary: HostAddress? {
        let votes = votes
        return votes.compactMap(\.primary).first { primary in
            let agreeing = votes.filter { $0.primary == primary }
            return agreeing.count == knownCount || agreeing.count { !$0.isTilted } > knownCount / 2
        }
    }

    /// The highest epoch of the sentinels that name the ``primary``.
    var epoch: Int64? {
        let primary = primary
        return votes.filter { $0.primary == primary }.compactMap(\.epoch).max()
    }

    /// Whether more than half of the known sentinels have answered.
    var hasHeardMajority: Bool { votes.count > knownCount / 2 }

    /// The addresses of the URL that may lead to further sentinels, as that of a load balancer does: those that have
    /// answered, if one sentinel for each address can be no majority.
    var sharedAddresses: [ServerName] {
        let heard = listed.filter(hasHeard)
        return votes.count + listed.count - heard.count > knownCount / 2 ? [] : heard
    }

    /// The sentinels that the answers name, by their identifiers.
    var peers: [String: HostAddress] {
        reports.reduce(into: [:]) { $0.merge($1.report.peers) { first, _ in first } }
    }

    /// Whether a sentinel has answered at an address.
    func hasHeard(_ address: ServerName) -> Bool { reports.contains { $0.sentinel == address } }

    /// Whether a sentinel has answered under an address of the URL.
    func hasHeardListed(_ id: String) -> Bool {
        reports.contains { $0.report.id == id && listed.contains($0.sentinel) }
    }

    /// Why no primary may be trusted.
    var failure: ConnectionFailure {
        if let refused = votes.compactMap(\.refusedPrimary).first, candidates.isEmpty {
            let reason = "they name \(refused), which would lead to this machine; \(AnnouncementRule.remedy)"
            return ConnectionFailure(.passing, reason)
        }
        // An operator may be about to tell them.
        if failures.isEmpty, candidates.isEmpty {
            return ConnectionFailure(
                .passing,
                "no sentinel watches a primary of this name; the name follows `sentinel monitor` in their files"
            )
        }
        let lasting = failures.filter { $0.kind != .passing }
        if let last = lasting.last, 2 * lasting.count >= knownCount { return last }
        let answers = reports.map { sentinel, report in
            "\(sentinel) names \((report.primary ?? report.refusedPrimary)?.description ?? "none")\(report.isTilted ? " (TILT)" : "")"
        }
        let hint =
            knownCount > listed.count
            ? "; if some are permanently gone, SENTINEL RESET makes the others forget them" : ""
        let details = (Set(answers).sorted() + Set(failures.map(\.reason)).sorted()).joined(separator: "; ")
        let needed = knownCount / 2 + 1
        return ConnectionFailure(.passing, "\(needed) of \(knownCount) must agree on the primary: \(details)\(hint)")
    }

    /// One report of each sentinel, under however many addresses it has answered.
    private var votes: [SentinelReport] {
        var seen: Set<String> = []
        return reports.map(\.report).filter { seen.insert($0.id).inserted }
    }

    private var knownCount: Int {
        let ids = listed.compactMap { name in reports.first { $0.sentinel == name && !$0.report.isAnonymous }?.report.id
        }
        let aliases = ids.count - Set(ids).count
        let named = reports.map(\.report).reduce(into: Set<String>()) { named, report in
            named.formUnion(report.peerIDs)
            if !report.isAnonymous { named.insert(report.id) }
        }
        let largestGroup = reports.map { $0.report.peerIDs.count + 1 }.max() ?? 0
        return max(named.count, largestGroup, votes.count, listed.count - aliases)
    }
}
