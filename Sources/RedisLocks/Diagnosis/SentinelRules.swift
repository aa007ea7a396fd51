import DistributedLocks
import NetworkSupport

/// Whether the sentinels agree, and could promote a replica: a value without I/O.
struct SentinelRules {
    private static let sentinels = Finding.Check(
        "sentinels",
        why: "Clients need more than half of all sentinels to name the primary, and a failover needs their votes."
    )
    private static let failover = Finding.Check.failover
    private static let logIn =
        "Let the sentinels reach the servers and log in there: SENTINEL SET with auth-pass, and auth-user if needed."

    let configuration: RedisConfiguration
    let ttl: Duration
    /// One for each sentinel that has answered.
    let views: [SentinelView]
    /// The addresses that have not.
    let silent: [ServerName]
    /// How many sentinels the URL leads to, or would if they ran.
    let listed: Int

    /// The replicas, under the names that clients get after a failover; `nil` if no sentinel shows them.
    var replicas: [ServerName]? {
        let lists = views.compactMap(\.replicas)
        return lists.isEmpty ? nil : Set(lists.joined().map(\.name)).sorted { "\($0)" < "\($1)" }
    }

    var findings: [Finding] {
        let problems =
            silent.map(silence) + disagreements + [number, quorum ?? isolation, blindness].compactMap(\.self)
        let time = LeaseRules(configuration, ttl: ttl).failover(
            after: views.compactMap(\.downAfter).max(),
            setting: "down-after-milliseconds",
            right: "of the sentinels +sentinel|master"
        )
        let summary = problems.isEmpty ? [Self.sentinels.ok("all \(known) answer, and agree")] : problems
        return summary + [time] + [candidates].compactMap(\.self)
    }

    private var known: Int { views.knownCount }

    private func silence(of sentinel: ServerName) -> Finding {
        let isPeer = views.contains { $0.report.peers.values.map(ServerName.host).contains(sentinel) }
        let steps = [
            configuration.serverNames.contains(sentinel) ? "remove it from the URL" : nil,
            isPeer ? "send SENTINEL RESET to each of the others" : nil,
        ].compactMap(\.self).joined(separator: ", and ")
        return Self.sentinels.warning(
            "\(sentinel) does not answer this client",
            remedy: "Start it, or check its address and password. If it is permanently gone, \(steps)."
        )
    }

    private var disagreements: [Finding] {
        var problems = views.filter(\.report.isTilted).map {
            Self.sentinels.warning(
                "\($0.sentinel) is in TILT",
                remedy: "It was paused, or its clock jumped. It recovers after 30 s; check its machine."
            )
        }
        if Set(views.map(\.report.primary)).count > 1 {
            let votes = views.map { "\($0.sentinel) names \($0.report.primary?.description ?? "no primary")" }
            problems.append(
                Self.sentinels.warning(
                    votes.joined(separator: ", "),
                    remedy: "Retry after the failover. If it persists, compare 'sentinel monitor' in their files."
                )
            )
        }
        return problems
    }

    private var number: Finding? {
        if known < 3 {
            return Self.sentinels.warning("there are only \(known)", remedy: "Run three, on three machines.")
        }
        guard listed < known else { return nil }
        let found = "the URL names \(listed) of \(known)"
        return Self.sentinels.warning(found, remedy: "Name all of them, so that any one may be down.")
    }

    /// A sentinel often dies with the primary, on one machine.
    private var quorum: Finding? {
        guard let quorum = views.compactMap(\.quorum).max(), quorum > known || quorum == known && known > 2 else {
            return nil
        }
        let name = configuration.topology.sentinels?.primaryName ?? ""
        return Self.sentinels.warning(
            "the quorum is \(quorum) of \(known): there is no failover\(quorum == known ? " while one is down" : "")",
            remedy: "Send SENTINEL SET \(name) quorum \(known / 2 + 1) to each sentinel."
        )
    }

    private var isolation: Finding? {
        let isolated = views.filter { view in
            view.lacksQuorum || view.peers.contains { $0.isDown && !silent.contains($0.name) }
        }
        guard !isolated.isEmpty else { return nil }
        let cost = isolated.contains(where: \.lacksQuorum) ? ": too few are left for a failover (NOQUORUM)" : ""
        return Self.sentinels.warning(
            "other sentinels cannot be reached from \(names(isolated))\(cost)",
            remedy: "Start all sentinels, and let them reach each other. They need one password, or sentinel-pass."
        )
    }

    private var blindness: Finding? {
        let blind = views.filter(\.callsPrimaryDown)
        guard !blind.isEmpty else { return nil }
        return Self.sentinels.warning("the primary cannot be used from \(names(blind))", remedy: Self.logIn)
    }

    /// Any sentinel may lead the failover, and chooses among the replicas that it sees.
    private var candidates: Finding? {
        guard replicas != nil else { return nil }
        let blind = views.filter { $0.replicas?.allSatisfy(\.isDown) == true }
        guard blind.isEmpty else {
            return Self.failover.warning(
                "no replica can be used from \(names(blind))",
                remedy: "Start the replicas, and wait 10 s. \(Self.logIn)"
            )
        }
        let isBarred = views.contains { $0.replicas?.allSatisfy { $0.isDown || $0.priority == 0 } == true }
        return isBarred ? .noPriority : Self.failover.ok("each sentinel sees a replica that may take over")
    }

    private func names(_ views: [SentinelView]) -> String { views.map { "\($0.sentinel)" }.joined(separator: ", ") }
}
