import DistributedLocks
import NetworkSupport

/// The checks of a Redis store: asks the sentinels and each primary, and tries a lock on each primary.
struct RedisDiagnosis: Sendable {
    let configuration: RedisConfiguration
    let checkup: Checkup
    let platform: ClientPlatform
    let sentinelDialer: (any Dialer)?

    static func run(_ configuration: RedisConfiguration, _ checkup: Checkup) async -> [Finding] {
        do throws(LockError) {
            let platform = try ClientPlatform(for: configuration, checkup.clock, checkup.random, checkup.logger)
            let dialer = try configuration.sentinelDialer(on: platform)
            let diagnosis = Self(
                configuration: configuration,
                checkup: checkup,
                platform: platform,
                sentinelDialer: dialer
            )
            return await diagnosis.run()
        } catch {
            return [.noConnection(error)]
        }
    }

    private func run() async -> [Finding] {
        let store = makeStore()
        var findings = [LeaseRules(configuration, ttl: checkup.ttl).length(within: store.capabilities.lifetime)]
        findings += await sentinelFindings()
        do {
            for name in try await scratchNames(store) { findings += await examine(primaryOf: name, store) }
        } catch {
            findings.append(.noConnection(store.translate(error, in: nil)))
        }
        await store.close()
        return findings
    }

    private func makeStore() -> RedisStore { RedisStore(configuration, on: platform, sentinelDialer: sentinelDialer) }

    /// One name for each primary that can have locks.
    private func scratchNames(_ store: RedisStore) async throws -> [LockName] {
        let base = checkup.scratchName()
        let slots = try await store.calls.router.slotsOfAllServers(until: connectDeadline)
        let wanted = HashSlot.tag(of: Array(configuration.keyPrefix.utf8)) == nil ? slots.count : 1
        var (names, servers): ([LockName], Set<String?>) = ([], [])
        for number in 0..<200_000 {
            let name = try LockName("\(base)-\(number)")
            if servers.insert(store.server(of: name)).inserted { names.append(name) }
            if names.count == wanted { break }
        }
        return names.sorted { store.server(of: $0) ?? "" < store.server(of: $1) ?? "" }
    }

    private func examine(primaryOf name: LockName, _ store: RedisStore) async -> [Finding] {
        var (findings, server) = ([Finding](), store.server(of: name))
        do {
            let keys = try store.keys(of: name)
            let target = try await store.calls.router.connectedTarget(for: keys.slot, .oneRound(until: connectDeadline))
            let primary = Interview(try await target.client.connection(.oneRound(until: connectDeadline)), self)
            if configuration.topology != .server || configuration.namesGroup { server = primary.name?.description }
            let facts = try await primary.facts()
            findings = [Finding.Check.connection.ok(facts.version), try await roundTrip(primary)]
            findings += Finding.security(
                configuration,
                servers: primary.name.map { [$0] } ?? configuration.serverNames,
                isOpen: await isOpen(primary, keys),
                remedy: "Give the locks a user of their own (ACL SETUSER), and give the default user a password."
            )
            findings.append(try await RightsProbe(configuration, keys).run(primary))
            findings += ServerRules(facts, configuration, ttl: checkup.ttl).findings
            findings += [try await primary.clock()] + (await clocks(ofSuccessorsOf: primary, facts))
            findings += try await KeySurvey.run(primary, prefix: configuration.keyPrefix)
            findings.append(findings.isFit ? await trial(of: name, keys, primary) : .skippedTrial)
        } catch {
            findings.append(.noConnection(store.translate(error, in: nil)))
        }
        return findings.about(server)
    }

    /// Whether a client without a password may delete a lock. A user for the locks does not close the default user.
    private func isOpen(_ primary: Interview, _ keys: LockKeys) async -> Bool {
        guard configuration.tls?.certificateChain == nil else { return false }
        guard configuration.credentials != nil, let server = primary.name else {
            return configuration.credentials == nil
        }
        var anonymous = configuration
        anonymous.credentials = nil
        let replies = try? await interview(server, anonymous, for: .inspection, on: platform) {
            try await $0.ask([RedisCommand("DEL", keys.lock.text)])
        }
        return replies == [.integer(0)]
    }

    private func roundTrip(_ primary: Interview) async throws -> Finding {
        .roundTrip(
            try await checkup.medianTime { _ = try await primary.ask([]) },
            limit: min(configuration.requestTimeout, checkup.ttl / 3),
            remedy: "Use a longer lease (--ttl) and timeout=, or a server that is nearer."
        )
    }

    private func trial(of name: LockName, _ keys: LockKeys, _ primary: Interview) async -> Finding {
        let finding = await checkup.trial(of: name.text, makeStore)
        // The last token would stay for an hour.
        var removal = RedisCommand("DEL")
        removal.append(keys)
        _ = await Task { [removal] in try? await primary.ask([removal]) }.value
        return finding
    }

    /// The clocks of the servers that may take over. Only servers that a failover would lead this client to get its
    /// password.
    private func clocks(ofSuccessorsOf primary: Interview, _ facts: ServerFacts) async -> [Finding] {
        let servers = configuration.topology == .server ? configuration.serverNames : facts.replicas
        var findings: [Finding] = []
        for server in servers.filter({ $0 != primary.name }).prefix(8) {
            let finding: Finding
            do {
                finding = try await interview(server, configuration, for: .inspection, on: platform) {
                    try await $0.clock()
                }
            } catch {
                finding = Finding.Check.connection.warning(
                    "\(error)",
                    remedy: "This server may take over. Make it reachable from here, with the same user and password."
                )
            }
            findings += [finding].about(server.description)
        }
        return findings
    }

    private var connectDeadline: LeaseClock.Instant { platform.clock.now.advanced(by: configuration.connectTimeout) }

    /// Connects to one server for as long as the body runs.
    func interview<Value>(
        _ server: ServerName,
        _ configuration: RedisConfiguration,
        for purpose: ConnectionPurpose,
        on platform: ClientPlatform,
        _ body: (Interview) async throws -> Value
    ) async throws -> Value {
        let client = RedisClient(configuration, to: [server], for: purpose, on: platform)
        defer { client.close() }
        do {
            return try await body(Interview(try await client.connection(.oneRound(until: connectDeadline)), self))
        } catch let failure as RequestFailure {
            throw failure.lockError(store: configuration.label)
        }
    }
}
