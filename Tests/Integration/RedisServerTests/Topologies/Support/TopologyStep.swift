import DistributedLocks
import HistoryChecking
import TestSupport
import Testing

@testable import RedisLocks
@testable import ServerSupport

/// One case of a fault test for Redis Sentinel and Cluster: a server fails in the middle of a client's request, while a
/// second client wants the same lock. Both must get the lock, one at a time and with growing fencing tokens.
///
/// A proxy holds the request or its reply while the fault begins. A turn is one acquire with its release.
struct TopologyStep: Sendable, CustomTestStringConvertible {
    /// The request that the fault interrupts. `handOver` is a release with a waiter, and `release` one without.
    enum Step: CaseIterable, Sendable {
        case acquire, renew, handOver, release
    }

    enum Fault: CaseIterable, Sendable {
        /// The server is killed, and restarts without its data.
        case kill
        case freeze
        /// Nothing gets through between the client and the part.
        case partition
    }

    enum Part: CaseIterable, Sendable {
        case primary, replica
        /// A server without the lock: a sentinel, or in a cluster the primary of other hash slots.
        case bystander
    }

    var topology: TopologyKind
    /// The build of the servers; `system` is the installed Redis.
    var kind = ServerKind.system
    var step: Step
    /// Whether the server has carried the request out, and its reply is under way.
    var isCarriedOut: Bool
    var fault = Fault.kill
    var part = Part.primary

    private static let name = "job"
    private static let ttl = Duration.seconds(9)

    var testDescription: String {
        "\(topology) of \(kind): \(fault) of the \(part) \(isCarriedOut ? "after" : "before") \(step)"
    }

    /// Each fault of each part at each step.
    static func grid(on kind: ServerKind) -> [TopologyStep] {
        var all: [TopologyStep] = []
        for topology in TopologyKind.allCases {
            for (step, isCarriedOut) in Step.allCases.flatMap({ [($0, false), ($0, true)] }) {
                for (fault, part) in Fault.allCases.flatMap({ fault in Part.allCases.map { (fault, $0) } }) {
                    all.append(
                        .init(
                            topology: topology,
                            kind: kind,
                            step: step,
                            isCarriedOut: isCarriedOut,
                            fault: fault,
                            part: part
                        )
                    )
                }
            }
        }
        return all
    }

    /// Runs the case on new servers, and expects that nothing of the lock is left in them.
    func play() async throws {
        try await topology.with(kind) { servers in
            try await TopologyProxies.with(servers) { proxies in
                let stores = [
                    try proxies.store(servers.url + TestRedisServer.noPause),
                    try RedisStore(servers.url + TestRedisServer.noPause, logger: .quiet),
                ]
                try await closing(all: stores.map(LockService.quiet)) { try await play(servers, proxies, $0) }
            }
            try await waitUntil("empty servers") { try await servers.remainsOfLocks().isEmpty }
        }
    }

    private func play(_ servers: any TestTopology, _ proxies: TopologyProxies, _ clients: [LockService]) async throws {
        let history = LockHistory()
        let locks = try clients.map { try $0.lock(Self.name, options: LockOptions(ttl: Self.ttl)) }
        let primary = try await servers.primary(of: Self.name)
        // With the scripts loaded, the first call by hash (see `isStep`) is the one that runs.
        for script in Script.all { try await primary.must("SCRIPT", "LOAD", script.source) }
        // Connects both clients: each takes the lock and releases it.
        for lock in locks { try await lock.waitForTurn() }
        // Only client 0 goes through the proxies, of which one stands in front of each server.
        let rule = try proxies.before(primary).when(isCarriedOut ? .holdReply : .holdRequest, isStep)
        let (mayRelease, isHeld) = (Latch<Void>(), Latch<Void>())
        var turns = [Task { try await turn(locks[0], history, isHeld: isHeld, until: mayRelease) }]
        if step != .acquire { try await isHeld.value() }
        if step == .renew || step == .handOver {
            turns.append(Task { try await turn(locks[1], history) })
            try await waitUntil("a waiter") { try await primary.waiterCount(Self.name) == 1 }
        }
        if step != .renew { mayRelease.open(()) }
        try await rule.happened()
        // Lets the replicas catch up. A failover can lose unreplicated writes, which is a documented limit of the
        // store.
        try await servers.replicate(Self.name)
        // A silent server counts as failed after 2 s. At other times that takes a minute, so that a busy machine causes
        // no failover.
        try await servers.setDownAfter(milliseconds: 2_000)
        let victim = try await begin(servers, proxies, primary)
        rule.letGo()
        if turns.count == 1 { turns.append(Task { try await turn(locks[1], history) }) }
        if part == .primary, fault != .partition {
            let successor = try await servers.successor(of: primary, for: Self.name)
            // A frozen primary is stale when it resumes, and would grant the lock again. So both clients must have
            // moved to its successor first.
            for client in clients where fault == .freeze { try await client.waitFor(successor, of: Self.name) }
        } else {
            // No failover is due. The fault lasts long enough for the servers to detect it.
            try await Task.sleep(for: .seconds(4))
        }
        if fault == .kill { try await victim.restart(keepingData: false) }
        victim.resume()
        try proxies.before(victim).flow()
        try await servers.setDownAfter(milliseconds: 60_000)
        mayRelease.open(())
        for turn in turns { try await turn.value }
        for lock in locks { try await turn(lock, history) }
        // Demotes a former primary, which the sentinels would do only ten seconds after its return.
        let last = try await servers.primary(of: Self.name)
        if topology == .sentinel, last !== primary { try await primary.follow(last.port) }
        history.finish()
        // Each client has had one turn around the fault, and one after it.
        #expect(history.violations.isEmpty && history.grants >= 4, "\(history.timeline)")
    }

    /// Whether a command is the request of `step`. A call of `renew` whose last argument (the lease) is 0 only checks
    /// the lock. The script `free` releases a lock without waiters, and `release` hands one over.
    private func isStep(_ command: ProxiedCommand) -> Bool {
        switch step {
        case .acquire: command.text(1) == Script.acquire.sha1
        case .renew: command.text(1) == Script.renew.sha1 && command.text(command.words.count - 1) != "0"
        case .handOver: command.text(1) == Script.release.sha1
        case .release: command.text(1) == Script.free.sha1
        }
    }

    /// Lets the fault begin.
    ///
    /// - Returns: The server that it has hit.
    private func begin(
        _ servers: any TestTopology,
        _ proxies: TopologyProxies,
        _ primary: TestRedisServer
    ) async throws -> TestRedisServer {
        let victim: TestRedisServer
        switch part {
        case .primary: victim = primary
        case .replica: victim = try #require(try await servers.replicas(of: primary).first)
        case .bystander:
            victim = try await (servers as? TestRedisCluster)?.otherPrimary(than: Self.name) ?? servers.sentinels[0]
        }
        switch fault {
        case .kill: try await victim.kill()
        case .freeze: try await victim.pause()
        case .partition: try proxies.before(victim).stall()
        }
        return victim
    }

    /// Acquires the lock, and releases it. A lease that is lost before the caller gets it does not count as a turn.
    private func turn(
        _ lock: DistributedLock,
        _ history: LockHistory,
        isHeld: Latch<Void>? = nil,
        until mayRelease: Latch<Void>? = nil
    ) async throws {
        for _ in 0..<5 {
            // The history records the request as one with a timeout, then its grant, and the start and end of its
            // release.
            let id = history.ask(process: "client", name: Self.name, .limited)
            let lease = try await lock.acquire(timeout: waitTimeout)
            guard history.grant(id, lease) else { continue }
            isHeld?.open(())
            try await mayRelease?.value()
            history.release(id)
            await lease.release()
            return history.record(.released(id))
        }
        throw TestFailure("each lease had ended when it arrived")
    }
}
