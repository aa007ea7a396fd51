import DistributedLocks
import NetworkSupport

// The part of a diagnosis that collects each sentinel's view of the primary, for `SentinelRules` to judge.

extension RedisDiagnosis {
    /// Asks the sentinels of the URL, and all others that these name. Returns `nil` without sentinels, or if none names
    /// a primary: then the finding of the connection says why.
    func askSentinels() async -> SentinelRules? {
        guard configuration.topology.sentinels != nil else { return nil }
        var (views, silent) = await ask(configuration.serverNames)
        guard views.contains(where: { $0.report.primary != nil }) else { return nil }
        // One address may lead to several sentinels, as that of a load balancer does. So the same addresses are asked
        // again, a limited number of times, while the answers name more sentinels than have been tried.
        let answering = views.map(\.sentinel)
        for round in 1...16 where views.heardCount + silent.count < views.knownCount {
            views += await ask(answering, round: round).views
        }
        // `listed` counts the sentinels behind the URL. Those still unheard are asked at the addresses that peers name.
        let (listed, heard) = (views.heardCount + silent.count, Set(views.map(\.report.id)))
        let unheard = views.flatMap(\.report.peers).filter { !heard.contains($0.key) }.map { ServerName.host($0.value) }
        let isComplete = views.heardCount == views.knownCount
        let others = await ask(isComplete ? [] : Array(Set(unheard).subtracting(silent + answering).prefix(32)))
        var seen: Set<String> = []
        return SentinelRules(
            configuration: configuration,
            ttl: checkup.ttl,
            views: (views + others.views).filter { seen.insert($0.report.id).inserted },
            silent: silent + others.silent,
            listed: listed
        )
    }

    /// Asks the sentinels concurrently. Each `round` begins at another address of a host name.
    private func ask(_ sentinels: [ServerName], round: Int = 0) async -> (views: [SentinelView], silent: [ServerName]) {
        await withTaskGroup(of: (ServerName, SentinelView?).self) { group in
            for sentinel in sentinels { group.addTask { (sentinel, try? await view(of: sentinel, round: round)) } }
            let results = await group.reduce(into: []) { $0.append($1) }.sorted { "\($0.0)" < "\($1.0)" }
            return (results.compactMap(\.1), results.filter { $0.1 == nil }.map(\.0))
        }
    }

    private func view(of sentinel: ServerName, round: Int) async throws -> SentinelView? {
        guard let name = configuration.topology.sentinels?.primaryName, let own = configuration.forSentinels else {
            return nil
        }
        let platform = platform.dialing(by: sentinelDialer).rotatingAddresses(by: round)
        return try await withProbe(sentinel, own, for: .sentinel, on: platform) {
            let replies = try await $0.ask(SentinelView.commands(primaryName: name))
            return try SentinelView(sentinel, primaryName: name, replies, $0.announcements)
        }
    }
}
