import DistributedLocks
import DistributedLocksTesting
import NetworkTestSupport
import TestSupport

@testable import KubernetesLocks

/// Makes what goes wrong with the servers.
struct KubernetesChaos {
    let simulation: KubernetesSimulation

    private var cluster: FakeCluster { simulation.cluster }

    func make(_ trouble: KubernetesTrouble) {
        let server = simulation.number(0...1)
        let duration = simulation.faultDuration()
        simulation.note("\(trouble), on s\(server), for \(duration)")
        switch trouble {
        case .conflicts: touchLeases()
        case .lostWrites: cluster.writeFaults.append(.cut(simulation.chance(70) ? .beforeReply : .beforeDelivery))
        case .lateWrites:
            let delay = simulation.chance(50) ? simulation.time(.zero ... .milliseconds(100)) : duration
            cluster.writeFaults.append(.late(delay, answer: simulation.chance(60) ? .failure(504, "Timeout") : nil))
        case .slowWrites:
            let delay = simulation.time(.zero...simulation.conditions.leaseTime / 6)
            cluster.webhook = FakeCluster.Webhook(delay: delay, isMutating: simulation.chance(50))
            simulation.after(duration) { cluster.webhook = nil }
        case .staleWatches:
            cluster.servers[server].watchLag = duration / 2
            simulation.after(duration) { cluster.servers[server].watchLag = .zero }
        case .silentWatches: cluster.silenceWatches(on: server)
        case .expiredWatches: cluster.expireWatches(on: server)
        case .refusals: refuse(on: simulation.chance(50) ? [server] : [0, 1], for: duration)
        case .restarts:
            cluster.stop(server)
            simulation.after(duration) { start(server) }
        case .skew: cluster.servers[server].skew = simulation.time(.zero...simulation.conditions.largestSkew)
        case .deletions:
            guard let name = simulation.choice(cluster.leases.objects.keys.sorted()) else { return }
            simulation.checker.forgive(name)
            cluster.serve(FakeRequest(method: "DELETE", name: name))
        case .restores: restore()
        case .operators: break
        case .foreigners:
            let candidate = GoCandidate(simulation, name: simulation.choice(simulation.conditions.names) ?? "")
            simulation.foreigners.append(candidate)
            candidate.campaign(for: duration)
        }
    }

    func repair() {
        cluster.writeFaults = []
        cluster.webhook = simulation.conditions.webhook
        for server in cluster.servers.indices {
            cluster.servers[server].refusal = nil
            cluster.servers[server].watchLag = .zero
            cluster.resume(server)
            start(server)
        }
    }

    private func touchLeases() {
        for (name, var lease) in cluster.leases.objects.sorted(by: { $0.key < $1.key }) {
            lease["metadata"]["annotations"]["seen"] = "\(simulation.now)"
            cluster.serve(FakeRequest(method: "PUT", name: name, body: lease))
        }
    }

    private func refuse(on servers: [Int], for duration: Duration) {
        var throttling = FakeResponse.failure(429, "TooManyRequests")
        throttling.retryAfter = simulation.number(1...4)
        let refusal = simulation.choice([.failure(401, "Unauthorized"), .forbidden, throttling, .failure(503, "Away")])
        for server in servers {
            cluster.servers[server].refusal = refusal
            simulation.after(duration) { cluster.servers[server].refusal = nil }
        }
    }

    private func start(_ server: Int) {
        guard cluster.servers[server].isDown, simulation.restoreEnd <= simulation.now else { return }
        cluster.servers[server].isDown = false
        if !simulation.isCalm, simulation.chance(50) {
            cluster.servers[server].isStalled = true
            simulation.after(simulation.time(.zero ... .seconds(8))) { cluster.resume(server) }
            return
        }
        cluster.servers[server].refusal = .forbidden
        simulation.after(simulation.time(.zero ... .seconds(1))) { cluster.servers[server].refusal = nil }
    }

    /// Tokens rest on the time that a restore takes.
    private func restore() {
        let outage = Duration.seconds(3)
        for name in cluster.leases.objects.keys.sorted() { simulation.checker.forgive(name) }
        cluster.restore(before: simulation.number(1...20))
        simulation.checker.restored()
        simulation.restoreEnd = simulation.now + outage.nanoseconds
        for server in cluster.servers.indices { simulation.after(outage) { start(server) } }
    }
}
