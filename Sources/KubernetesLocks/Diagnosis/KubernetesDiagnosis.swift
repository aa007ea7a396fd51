import DistributedLocks
import NetworkSupport

/// The checks of `dlock doctor` for Kubernetes: the context, the connection, the round trip, the clock, the verbs of
/// the Role, and a trial with real locks.
///
/// The trial runs only if the other checks find the store fit. It uses names of its own, and deletes their Leases if
/// the Role allows that.
struct KubernetesDiagnosis {
    private static let context = Finding.Check("context", why: "Another cluster or namespace has other locks.")
    private static let tokens = Finding.Check(
        "tokens",
        why: "JavaScript and other JSON readers round numbers above 2^53."
    )

    private let store: KubernetesStore
    private let checkup: Checkup

    private var api: APIClient { store.api }

    static func run(_ configuration: KubernetesConfiguration, _ checkup: Checkup) async -> [Finding] {
        do {
            let store = try KubernetesStore(
                configuration,
                clock: checkup.clock,
                wallClock: checkup.wallClock,
                random: checkup.random,
                logger: checkup.logger
            )
            let findings: [Finding]
            do { findings = try await Self(store: store, checkup: checkup).examine() } catch {
                findings = [.noConnection(error)]
            }
            await store.close()
            guard configuration.context == nil, store.api.cluster.configuration.context != nil else {
                return [context.ok(store.label)] + findings
            }
            let found = "the kubeconfig's current context selects \(store.label)"
            return [
                context.warning(
                    found,
                    remedy: "Use that URL, so that 'kubectl config use-context' does not change the locks."
                )
            ] + findings
        } catch {
            return [.noConnection(error)]
        }
    }

    private func examine() async throws -> [Finding] {
        let (request, asked) = (APIRequest(verb: .get, path: "/version"), checkup.wallClock.now)
        let reply = try await api.read(request)
        let clock = Finding.clock(reply.server.date + .milliseconds(500), asked: asked, answered: checkup.wallClock.now)
        let roundTrip = try await checkup.medianTime { _ = try await api.read(request) }
        let missing = try await missingVerbs()
        let findings: [Finding] = [
            Finding.Check.connection.ok(
                "Kubernetes \(excerpt(reply.body?["gitVersion"].string ?? "")) at \(api.cluster.address)"
            ),
            // An offer has to be accepted in three round trips.
            .roundTrip(
                roundTrip,
                limit: min(.seconds(1), checkup.ttl / 6),
                remedy: "Run the clients closer to the cluster."
            ),
            clock, Self.rights(missing),
        ]
        return try await findings + (findings.isFit ? trial(mayDelete: !missing.contains(.delete)) : [.skippedTrial])
    }

    /// Asks the server which verbs on Leases this client may not use.
    private func missingVerbs() async throws -> [APIRequest.Verb] {
        var missing: [APIRequest.Verb] = []
        for verb in APIRequest.Verb.allCases {
            let attributes: JSON = [
                "namespace": .string(api.cluster.configuration.namespace ?? ""), "group": "coordination.k8s.io",
                "resource": "leases", "verb": "\(verb)",
            ]
            let review = APIRequest(
                verb: .create,
                path: "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews",
                body: ["spec": ["resourceAttributes": attributes]]
            )
            if try await api.read(review).body?["status"]["allowed"] != .bool(true) { missing.append(verb) }
        }
        return missing
    }

    private static func rights(_ missing: [APIRequest.Verb]) -> Finding {
        guard !missing.isEmpty else { return Finding.Check.rights.ok("the Role has all verbs on leases") }
        let needed = missing.filter { $0 != .list && $0 != .delete }
        let found =
            "the Role lacks \((needed.isEmpty ? missing : needed).map(\.rawValue).joined(separator: ", ")) on leases"
        return needed.isEmpty
            ? Finding.Check.rights.ok("\(found), so idle Leases are not swept")
            : Finding.Check.rights.unfit(
                found,
                remedy: "Allow get, create, update and watch. The doctor cannot check a Role with resourceNames."
            )
    }

    /// Runs the trial on new names if their Leases can be deleted afterwards. Otherwise it reuses fixed names, under a
    /// lock that admits one doctor at a time.
    private func trial(mayDelete: Bool) async throws -> [Finding] {
        if mayDelete { return await trial(checkup.scratchName(), checkup.scratchName()) }
        return try await LockService(store).withLock("dlock-doctor-0", timeout: .seconds(120)) {
            await trial("dlock-doctor-1", "dlock-doctor-2")
        }
    }

    /// Runs the trial on two names, tries to delete their Leases, and warns if the tokens are too large for JSON
    /// readers.
    private func trial(_ name: String, _ other: String) async -> [Finding] {
        var findings = [
            await checkup.trial(of: name, and: other) { _ in
                let platform = try ClientPlatform(
                    for: api.cluster.configuration,
                    checkup.clock,
                    checkup.random,
                    checkup.logger
                )
                return KubernetesStore(APIClient(api.cluster, api.credentials, on: platform), checkup.wallClock)
            }
        ]
        for text in [name, other] {
            guard let view = try? await store.cache.read(LockName(text)) else { continue }
            try? await store.writer.sweeper.delete(view)
            guard text == name, view.annotation.record.lastToken.rawValue > 1 << 53 else { continue }
            findings.append(
                Self.tokens.warning("fencing tokens exceed 2^53", remedy: "Compare them as 64-bit integers.")
            )
        }
        return findings
    }
}
