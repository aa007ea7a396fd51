import DistributedLocksTesting
import NetworkSupport

@testable import DistributedLocks
@testable import KubernetesLocks
@testable import NetworkTestSupport
@testable import TestSupport

/// A process that uses the real store, down to HTTP. It has neither TLS nor credentials.
final class KubernetesProcess: StoreProcess {
    let store: KubernetesStore
    private let ttl: Duration

    init(_ simulation: KubernetesSimulation) {
        let parts = Parts(simulation)
        let platform = ClientPlatform(
            clock: parts.leaseClock,
            random: parts.random,
            logger: parts.logger,
            executor: EventLoopExecutor(parts.eventLoop),
            dialer: PipelineDialer(network: parts.dialer, eventLoop: parts.eventLoop)
        )
        let wallClock = WallClock { UnixTime(microseconds: 0) }
        let cluster = Cluster(simulation.conditions.configuration, plain: HostAddress(host: "api", port: 443))
        let credentials = CredentialCache(cluster, clock: platform.clock, wallClock: wallClock)
        let coding = simulation.flaw?.planted(in: simulation.cluster.coding) ?? simulation.cluster.coding
        store = KubernetesStore(APIClient(cluster, credentials, on: platform, coding: coding), wallClock)
        ttl = simulation.conditions.leaseTime
        super.init(simulation, parts, servers: simulation.cluster.servers.count, store: store, ttl: ttl)
    }

    override var leaseTime: Duration { ttl }

    override var pendingInStore: Int { store.api.platform.tasks.count }

    override var possessions: [String: Int] {
        [
            "claims": store.queue.allClaims.count, "names": store.monitor.names.count,
            "queues": store.queue.hasWaiters ? 1 : 0, "requests": pendingCount,
        ]
    }
}
