import DistributedLocks
import NetworkSupport

extension RedisDiagnosis {
    /// What a sentinel says, and after how many milliseconds it gives up on the primary.
    private typealias Answer = (sentinel: ServerName, report: SentinelReport, downAfter: Int64?)

    private static let sentinels = Finding.Check(
        "sentinels",
        why: "A client connects only to a primary that more than half of all sentinels name."
    )

    /// Asks the sentinels of the URL, and all others that these name.
    func sentinelFindings() async -> [Finding] {
        guard configuration.topology.sentinels != nil else { return [] }
        var (answers, problems) = await ask(configuration.serverNames)
        // The finding of the connection says why.
        guard answers.contains(where: { $0.report.primary != nil }) else { return [] }
        let listed = Set(answers.map(\.report.id))
        let peers = answers.flatMap(\.report.peers).filter { !listed.contains($0.key) }.map {
            ServerName.host($0.value)
        }
        let known = listed.union(answers.flatMap(\.report.peers.keys)).count
        let others = await ask(Array(Set(peers).subtracting(configuration.serverNames).prefix(32)))
        answers += others.answers
        problems += others.problems + disagreements(answers)
        if known < 3 {
            problems.append(Self.sentinels.warning("there are only \(known)", remedy: "Run three, on three machines."))
        } else if configuration.addresses.count < known {
            let found = "the URL names \(configuration.addresses.count) of \(known)"
            problems.append(Self.sentinels.warning(found, remedy: "Name all of them, so that any one may be down."))
        }
        let failover = LeaseRules(configuration, ttl: checkup.ttl).failover(
            after: answers.compactMap(\.downAfter).max(),
            setting: "down-after-milliseconds",
            right: "of the sentinels +sentinel|master"
        )
        return (problems.isEmpty ? [Self.sentinels.ok("all \(known) answer, and agree")] : problems) + [failover]
    }

    private func disagreements(_ answers: [Answer]) -> [Finding] {
        var problems = answers.filter(\.report.isTilted).map {
            Self.sentinels.warning(
                "\($0.sentinel) is in TILT",
                remedy: "It stood still, or its clock jumped. It recovers after 30 s; look at its machine."
            )
        }
        if Set(answers.map(\.report.primary)).count > 1 {
            let votes = answers.map { "\($0.sentinel) names \($0.report.primary?.description ?? "no primary")" }
            problems.append(
                Self.sentinels.warning(
                    votes.joined(separator: ", "),
                    remedy: "Ask again after a failover. If it stays so, compare 'sentinel monitor' in their files."
                )
            )
        }
        return problems
    }

    private func ask(_ sentinels: [ServerName]) async -> (answers: [Answer], problems: [Finding]) {
        await withTaskGroup(of: (ServerName, Answer?).self) { group in
            for sentinel in sentinels { group.addTask { (sentinel, try? await ask(sentinel)) } }
            let results = await group.reduce(into: []) { $0.append($1) }.sorted { "\($0.0)" < "\($1.0)" }
            let problems = results.filter { $0.1 == nil }.map {
                Self.sentinels.warning(
                    "\($0.0) does not answer this client",
                    remedy: "Start it, or check its address and password. If it is gone for good: SENTINEL RESET."
                )
            }
            return (results.compactMap(\.1), problems)
        }
    }

    private func ask(_ sentinel: ServerName) async throws -> Answer? {
        guard let name = configuration.topology.sentinels?.primaryName, let own = configuration.forSentinels else {
            return nil
        }
        let commands = SentinelReport.commands(primaryName: name) + [RedisCommand("SENTINEL", "MASTER", name)]
        let replies = try await interview(sentinel, own, for: .sentinel, on: platform.dialing(by: sentinelDialer)) {
            try await $0.ask(commands)
        }
        let report = try SentinelReport(Array(replies.dropLast()))
        return (sentinel, report, replies.last?["down-after-milliseconds"]?.number)
    }
}
