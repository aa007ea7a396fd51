import DistributedLocks
import NetworkSupport

/// The checks of `dlock doctor` for a Redis store: asks the sentinels and each primary and their replicas, and tries a
/// lock on each primary (the trial).
///
/// Each check gives a `Finding`, and so does an error: a diagnosis never throws. It locks only scratch names, which no
/// client uses, and deletes their keys. `Checkup` has the lease to assume, the clocks, and the trial itself.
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

    func run() async -> [Finding] {
        let store = RedisStore(configuration, on: platform.rotatingAddresses(by: 0), sentinelDialer: sentinelDialer)
        var findings = [LeaseRules(configuration, ttl: checkup.ttl).length(within: store.capabilities.lifetime)]
        let sentinels = await askSentinels()
        findings += sentinels?.findings ?? []
        do {
            for names in try await scratchNames(store) { findings += await examine(primaryOf: names, store, sentinels) }
        } catch {
            findings.append(.noConnection(store.translate(error, in: nil)))
        }
        await store.close()
        return findings
    }

    /// Makes one client of the trial. Its names are new, so it need not wait for a restart grace, in which a server
    /// that may have lost locks grants none.
    private func makeTrialStore(_ number: Int) -> RedisStore {
        var configuration = configuration
        configuration.restartGrace = nil
        return RedisStore(configuration, on: platform.rotatingAddresses(by: number), sentinelDialer: sentinelDialer)
    }

    /// Two scratch names for each primary that can have locks. Numbered names are tried until two hash to each primary.
    /// With a hash tag in the key prefix, all locks are on one.
    private func scratchNames(_ store: RedisStore) async throws -> [[LockName]] {
        let base = checkup.scratchName()
        let slots = try await store.calls.router.slotsOfAllServers(until: connectDeadline)
        let wanted = 2 * (HashSlot.tag(of: Array(configuration.keyPrefix.utf8)) == nil ? slots.count : 1)
        var (names, count): ([String: [LockName]], Int) = ([:], 0)
        for number in 0..<400_000 {
            let name = try LockName("\(base)-\(number)")
            let server = store.server(of: name) ?? ""
            guard names[server, default: []].count < 2 else { continue }
            names[server, default: []].append(name)
            count += 1
            if count >= wanted, names.values.allSatisfy({ $0.count == 2 }) { break }
        }
        return names.sorted { $0.key < $1.key }.map(\.value)
    }

    private func examine(primaryOf names: [LockName], _ store: RedisStore, _ sentinels: SentinelRules?) async
        -> [Finding]
    {
        var (findings, server) = ([Finding](), store.server(of: names[0]))
        do {
            let keys = try store.keys(of: names[0])
            let target = try await store.calls.router.connectedTarget(for: keys.slot, .oneRound(until: connectDeadline))
            let primary = ServerProbe(try await target.client.connection(.oneRound(until: connectDeadline)), self)
            if configuration.topology != .server || configuration.namesGroup { server = primary.name?.description }
            let facts = try await primary.facts()
            findings = [Finding.Check.connection.ok(facts.version), try await roundTrip(primary)]
            findings += Finding.security(
                configuration,
                servers: primary.name.map { [$0] } ?? configuration.serverNames,
                isOpen: await isOpen(primary, keys),
                remedy: "Give the locks a user of their own (ACL SETUSER), and give the default user a password."
            )
            let commands = try await CommandProbe(configuration, keys).run(
                primary,
                isPrimary: true,
                hasReplicas: facts.replicaCount ?? 0 > 0
            )
            let failover = FailoverRules(primary: facts, configuration: configuration)
            findings += commands + ServerRules(facts, configuration, ttl: checkup.ttl).findings
            // A cluster that is down would refuse the check until its timeout.
            if facts["cluster_state"] != "fail" {
                findings.append(try await restartGrace(beside: keys, facts, store))
            }
            findings += failover.findings + [try await primary.clock()]
            let others = try await successors(of: primary, facts, slot: keys.slot, sentinels).filter {
                $0 != primary.name
            }
            let replicas = await examine(others, keys, failover, besides: findings)
            findings += replicas.findings
            // The sentinels' findings already say which replicas can take over, unless they lack a change of the last
            // seconds.
            findings += [failover.candidates(among: replicas.facts)].compactMap(\.self).filter {
                sentinels?.replicas == nil || $0.verdict == .warning && sentinels?.findings.contains($0) == false
            }
            findings += try await KeySurvey.run(primary, prefix: configuration.keyPrefix)
            findings.append(findings.isFit ? try await trial(of: names, store, primary) : .skippedTrial)
        } catch {
            let error = store.translate(error, in: nil)
            findings.append(.noConnection(error))
            if ["replica", "Active-Active"].contains(where: "\(error)".contains) { findings += await activeReplicas() }
        }
        return findings.about(server)
    }

    /// Reports a server that is an active replica, as in KeyDB, or Active-Active. The client refuses both: two servers
    /// would grant the same lock.
    private func activeReplicas() async -> [Finding] {
        guard configuration.topology == .server, let server = configuration.serverNames.first else { return [] }
        let facts = try? await withProbe(server, configuration, for: .inspection, on: platform) { try await $0.facts() }
        return facts.flatMap { ServerRules($0, configuration, ttl: checkup.ttl).primaries }.map { [$0] } ?? []
    }

    /// Whether a client without a password may delete a lock. A user for the locks does not close the default user.
    private func isOpen(_ primary: ServerProbe, _ keys: LockKeys) async -> Bool {
        guard configuration.tls?.certificateChain == nil else { return false }
        guard configuration.credentials != nil, let server = primary.name else {
            return configuration.credentials == nil
        }
        var anonymous = configuration
        anonymous.credentials = nil
        let replies = try? await withProbe(server, anonymous, for: .inspection, on: platform) {
            try await $0.ask([RedisCommand("DEL", keys.lock.text)])
        }
        return replies == [.integer(0)]
    }

    private func roundTrip(_ primary: ServerProbe) async throws -> Finding {
        .roundTrip(
            try await checkup.medianTime { _ = try await primary.ask([]) },
            limit: min(configuration.requestTimeout, checkup.ttl / 3),
            remedy: "Use a longer lease (--ttl) and timeout=, or a closer server."
        )
    }

    private func trial(of names: [LockName], _ store: RedisStore, _ primary: ServerProbe) async throws -> Finding {
        // The keys with the last fencing tokens would stay for an hour.
        let removals = try names.map { name in
            var removal = RedisCommand("DEL")
            removal.append(try store.keys(of: name))
            return removal
        }
        let finding = await checkup.trial(of: names[0].text, and: names.dropFirst().first?.text, makeTrialStore)
        // In a task of its own, so that a cancellation does not skip the cleanup.
        _ = await Task { try? await primary.ask(removals) }.value
        return finding
    }

    private var connectDeadline: LeaseClock.Instant { platform.clock.now.advanced(by: configuration.connectTimeout) }

    /// Connects to one server, and passes a probe of it to `body`. The connection is closed when `body` ends.
    func withProbe<Value>(
        _ server: ServerName,
        _ configuration: RedisConfiguration,
        for purpose: ConnectionPurpose,
        on platform: ClientPlatform,
        _ body: (ServerProbe) async throws -> Value
    ) async throws -> Value {
        let client = RedisClient(configuration, to: [server], for: purpose, on: platform)
        defer { client.close() }
        do {
            return try await body(ServerProbe(try await client.connection(.oneRound(until: connectDeadline)), self))
        } catch let failure as RequestFailure {
            throw failure.lockError(store: configuration.label)
        }
    }
}
