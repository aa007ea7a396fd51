import DistributedLocks
import NetworkSupport

/// The checks of `dlock doctor` for a ZooKeeper store: queries the servers, scans the nodes, and tries a lock (the
/// trial). Each check gives a `Finding`, and so does an error. `Checkup` has the clocks, and the trial itself.
///
/// A diagnosis writes only nodes with scratch names, and deletes them. It does not make the path of the URL: if that is
/// missing, all happens below the last node on the way that exists.
struct ZooKeeperDiagnosis: Sendable {
    private let configuration: ZooKeeperConfiguration
    private let checkup: Checkup
    private let platform: ClientPlatform
    /// A client whose paths begin at the root.
    private let root: ZooKeeperStore

    static func run(_ configuration: ZooKeeperConfiguration, _ checkup: Checkup) async -> [Finding] {
        let diagnosis: ZooKeeperDiagnosis
        do throws(LockError) {
            let platform = try ClientPlatform(for: configuration, checkup.clock, checkup.random, checkup.logger)
            let root = store(configuration, below: "", on: platform)
            diagnosis = Self(configuration: configuration, checkup: checkup, platform: platform, root: root)
        } catch {
            return [.noConnection(error)]
        }
        let findings = await diagnosis.run()
        // Each cleanup in this file runs in a task of its own, so that a cancellation does not skip it.
        await Task { await diagnosis.root.close() }.value
        return findings
    }

    private static func store(
        _ configuration: ZooKeeperConfiguration,
        below path: String,
        on platform: ClientPlatform
    ) -> ZooKeeperStore {
        var configuration = configuration
        configuration.chroot = path
        return ZooKeeperStore(configuration, on: platform)
    }

    private func run() async -> [Finding] {
        var findings: [Finding] = []
        do {
            try await root.client.attached(.oneRound(until: root.requestDeadline))
            let timeout = root.client.view.times.timeout
            let reports = await ServerReport.collect(configuration, on: platform)
            let servers = reports.flatMap(\.servingEndpoints)
            let rules = EnsembleRules(
                configuration,
                granted: timeout,
                reports,
                members: try await members(),
                failedLogins: await FailedLogin.collect(at: servers, root.configuration, on: platform)
            )
            findings = [rules.connection, try await roundTrip(within: timeout)] + rules.findings
            findings += Finding.security(
                configuration,
                servers: configuration.serverNames,
                isOpen: await isOpenToAll(),
                remedy: "Name a user, and add acl=creator to the URL. All clients of the locks need that user."
            )
            let place = try await existingPartOfPath()
            findings += try await probe(below: place)
            findings += try await NodeSurvey(root, configuration).run()
            let mayTry = findings.isFit && !findings.contains { $0.check == .rights && $0.verdict != .ok }
            findings.append(mayTry ? await trial(below: place) : .skippedTrial)
        } catch {
            findings.append(await explain(root.translate(error)))
        }
        return findings
    }

    /// The finding for an error that has ended the checks.
    private func explain(_ error: any Error) async -> Finding {
        switch error {
        case LockError.denied:
            let remedy = "Check the user, the password, and auth= in the URL."
            return Finding.Check.connection.unfit("\(error)", remedy: remedy)
        case LockError.unreachable:
            let reports = await ServerReport.collect(configuration, on: platform)
            return EnsembleRules.lostQuorum(reports) ?? .noConnection(error)
        default: return .noConnection(error)
        }
    }

    /// Whether a client without a login may change the locks. No report shows `sessionRequireClientSASLAuth`, so such a
    /// client tries one request.
    private func isOpenToAll() async -> Bool {
        guard configuration.access != .creator else { return false }
        if configuration.access == .inherit {
            let operations = InheritedAccess(configuration.chroot).operations
            let outcomes = try? await root.client.send(operations, until: root.requestDeadline, isAbsolute: true)
            switch InheritedAccess.result(of: outcomes ?? []) {
            case .rules(let rules): guard rules.contains(.open) else { return false }
            case .masked, .failed(.noAuth): return false
            case .failed, nil: break
            }
        }
        guard configuration.authentication == .sasl else { return true }
        var anonymous = root.configuration
        anonymous.credentials = nil
        let client = ZooKeeperClient(anonymous, on: platform, handlers: ZooKeeperClient.Handlers())
        let outcomes = try? await client.send([Operation.exists(path: "/")], until: root.requestDeadline)
        await Task { await client.close() }.value
        guard case .failure(let error)? = outcomes?.first?.answered else { return true }
        return !error.isDenial
    }

    private func ask(_ operation: Operation) async throws -> Result<Reply, ServerError> {
        do {
            return .success(try await root.client.send(operation, until: root.requestDeadline))
        } catch let error as ServerError where !error.isDenial {
            return .failure(error)
        }
    }

    /// The text with the servers of the ensemble; `nil` if this client may not read it.
    private func members() async throws -> String? {
        guard case .success(.data(let bytes, _)) = try await ask(.getData(path: "/zookeeper/config")) else {
            return nil
        }
        return String(decoding: bytes, as: UTF8.self)
    }

    private func roundTrip(within timeout: Duration) async throws -> Finding {
        .roundTrip(
            try await checkup.medianTime { _ = try await ask(.exists(path: "/")) },
            limit: min(configuration.requestTimeout, timeout / 8),
            remedy: "Use a longer session-timeout= and timeout=, or closer servers."
        )
    }

    /// The path of the URL, as far as it exists; empty for the root.
    private func existingPartOfPath() async throws -> String {
        var found = ""
        for part in configuration.chroot.pathParts {
            if case .failure(.noNode) = try await ask(.exists(path: "\(found)/\(part)")) { break }
            found += "/\(part)"
        }
        return found
    }

    /// Makes and deletes an ephemeral node. That shows this client's rights, and by the node's time of creation the
    /// clock of the leader.
    private func probe(below place: String) async throws -> [Finding] {
        let (path, shown) = ("\(place)/\(checkup.scratchName())", place.isEmpty ? "/" : place)
        let remedy =
            "Use another path, or get permission to read, create and delete there: \(configuration.permissionAdvice)."
        let asked = checkup.wallClock.now
        let made = try await ask(
            .create(path: path, access: [configuration.access == .creator ? .creator : .open], mode: .ephemeral)
        )
        guard case .success(.created(_, let stat)) = made else {
            if case .failure(let error) = made, error != .noAuth { throw error }
            return [Finding.Check.rights.unfit("this client may not create nodes below \(shown)", remedy: remedy)]
        }
        let time = UnixTime(microseconds: stat.ctime &* 1_000)
        let clock = Finding.clock(time, asked: asked, answered: checkup.wallClock.now)
        for (operation, verb) in [(Operation.delete(path: path), "delete"), (.getChildren(path: shown), "list")] {
            guard case .failure(.noAuth) = try await ask(operation) else { continue }
            return [
                Finding.Check.rights.warning("this client may not \(verb) nodes below \(shown)", remedy: remedy), clock,
            ]
        }
        return [Finding.Check.rights.ok("this client may create, list and delete nodes below \(shown)"), clock]
    }

    private func trial(below place: String) async -> Finding {
        let name = checkup.scratchName()
        let finding = await checkup.trial(of: name) {
            Self.store(configuration, below: place, on: platform.rotatingAddresses(by: $0))
        }
        let nodes = LockNodes("\(place)/\(name)", recipe: configuration.recipe)
        await Task { for path in [nodes.queue, nodes.name] { _ = try? await ask(.delete(path: path)) } }.value
        return finding
    }
}
