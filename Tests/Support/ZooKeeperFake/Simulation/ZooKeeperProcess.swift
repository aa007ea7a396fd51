import DistributedLocks
import DistributedLocksTesting
import NIOCore
import NetworkSupport
import NetworkTestSupport
import TestSupport

@testable import ZooKeeperLocks

/// A process that uses the real store: only what is around it is simulated.
final class ZooKeeperProcess: StoreProcess {
    let store: ZooKeeperStore
    private unowned let simulation: ZooKeeperSimulation
    private let flawedWire: FlawedWire?

    init(_ simulation: ZooKeeperSimulation) {
        self.simulation = simulation
        let parts = Parts(simulation)
        let configuration = simulation.conditions.configuration
        let platform = ClientPlatform(
            clock: parts.leaseClock,
            random: parts.random,
            logger: parts.logger,
            executor: EventLoopExecutor(parts.eventLoop),
            dialer: parts.dialer
        )
        let store = ZooKeeperStore(configuration, on: platform)
        self.store = store
        let seen: any LockStore = simulation.flaw.map { FlawedStore(store, $0) } ?? store
        flawedWire = simulation.flaw.map(FlawedWire.init)
        super.init(simulation, parts, servers: simulation.conditions.ensemble.servers, store: seen)
    }

    override var leaseTime: Duration { view.times.timeout }

    override func heard(_ message: ByteBuffer, on link: Int) -> ByteBuffer? {
        guard let flawedWire else { return message }
        return flawedWire.arrived(message, on: link, at: simulation.now)
    }

    override func sent(_ bytes: ByteBuffer, on link: Int) -> ByteBuffer {
        guard let flawedWire else { return bytes }
        return flawedWire.sent(bytes, on: link)
    }

    override var pendingInStore: Int {
        guard case .attached = machine?.phase, let attachment = machine?.attachment else { return 0 }
        return attachment.pending.count
    }

    override var possessions: [String: Int] {
        let watches = watchedPaths
        return [
            "claims": store.claimCount, "reserved bytes": store.reservedBytes, "requests": pendingCount,
            "watches \(watches)": watches.count,
        ]
    }

    private var watchedPaths: [String] {
        (machine?.watches.paths(portion: 1 << 20) ?? []).flatMap { $0.data + $0.exists + $0.children }
    }

    /// A process may still have to end a session that it has given up.
    override var isStoreQuiet: Bool { isStoreClosed || machine?.session?.isGivenUp != true }

    /// What it knows of its session.
    var view: SessionView { store.client.view }

    private var machine: SessionMachine<ClientLoop.Request, Watch>? { store.client.loop.value?.machine }
}
