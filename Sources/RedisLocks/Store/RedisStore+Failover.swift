import DistributedLocks
import NetworkSupport

extension RedisStore {
    private static let pollInterval = Duration.milliseconds(50)

    /// Waits for the new primary if sentinels are replacing the present one, so that releases are repeated there.
    ///
    /// Sentinels announce a new primary about a second after its promotion. A short-lived process is gone by then. The
    /// failover may take the request timeout; ``FailoverTimes`` has the other limits.
    ///
    /// - Returns: The deadline for the repetitions; `nil` without sentinels, or without a recent release.
    func awaitFailover(_ sentinels: () -> [RedisConnection]) async -> LeaseClock.Instant? {
        guard let name = configuration.topology.sentinels?.primaryName, repeater?.hasReleases == true,
            let client = calls.router.target(for: 0)?.client
        else { return nil }
        let end = calls.standardDeadline
        while let server = client.current?.server, clock.now < end,
            await isReplacing(server, named: name, sentinels())
        {
            guard (try? await clock.sleep(for: Self.pollInterval)) != nil else { return nil }
        }
        let roundTrip = sentinels().map(\.roundTrip).max() ?? .zero
        let deadline = clock.now.advanced(by: failoverTimes(at: roundTrip).repetition)
        _ = try? await client.connection(.usual(until: deadline))
        return deadline
    }

    private func failoverTimes(at roundTrip: Duration) -> FailoverTimes {
        FailoverTimes(requestTimeout: configuration.requestTimeout, roundTrip: roundTrip)
    }

    /// Only the sentinel that leads a failover knows of it, so all are asked.
    private func isReplacing(_ server: ServerName, named name: String, _ sentinels: [RedisConnection]) async -> Bool {
        let (now, question) = (clock.now, RedisCommand("SENTINEL", "MASTER", name))
        return await withTaskGroup(of: Bool.self) { group in
            for sentinel in sentinels {
                let deadline = now.advanced(by: failoverTimes(at: sentinel.roundTrip).answer)
                group.addTask {
                    guard let reply = try? await sentinel.replies(to: [question], at: now, until: deadline).first,
                        reply["flags"]?.text?.contains("failover_in_progress") == true
                    else { return false }
                    // Until the failover ends, this is the address of the former primary.
                    let former = HostAddress(announced: reply["ip"]?.text, port: reply["port"]?.number)
                    return former.map(ServerName.host) == server
                }
            }
            defer { group.cancelAll() }
            return await group.contains(true)
        }
    }
}
