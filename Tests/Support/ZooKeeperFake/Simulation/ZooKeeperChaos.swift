import DistributedLocksTesting
import NetworkTestSupport
import TestSupport

@testable import ZooKeeperLocks

/// Makes what goes wrong with the ensemble.
struct ZooKeeperChaos {
    let simulation: ZooKeeperSimulation

    func make(_ trouble: ZooKeeperTrouble) {
        switch trouble {
        case .servers: ZooKeeperServerTrouble(simulation: simulation).make()
        case .lags: delayReplica()
        case .requests: spoilRequest()
        case .handshakes: spoilHandshake()
        case .operators: ZooKeeperOperator(simulation: simulation).act()
        case .expiries: ZooKeeperOperator(simulation: simulation).endSession()
        case .reaping:
            simulation.note("empty containers vanish")
            simulation.zooKeeper.reapContainers()
        case .foreigners:
            guard let name = simulation.choice(simulation.conditions.names) else { return }
            let foreigner = ZooKeeperForeigner(simulation, name: name)
            simulation.foreigners.append(foreigner)
            foreigner.contend(for: simulation.time(.zero...simulation.conditions.leaseTime), on: randomServer)
        }
    }

    private var randomServer: Int { simulation.number(0...simulation.conditions.ensemble.servers - 1) }

    private func delayReplica() {
        let server = randomServer
        let isHeld = simulation.chance(30)
        let lag: FakeServer.Lag = isHeld ? .held : .delay(simulation.time(.zero...simulation.conditions.leaseTime / 3))
        simulation.note("s\(server) is late: \(lag)")
        simulation.zooKeeper.setLag(server, lag)
        simulation.after(simulation.faultDuration()) {
            simulation.note("s\(server) is in time again")
            simulation.zooKeeper.setLag(server, .none)
        }
    }

    private func spoilRequest() {
        guard let link = simulation.choice(simulation.openLinks) else { return }
        let actions: [FakeFault.Action] = [
            .cutBefore, .cutAfter, .cutAfter, .mute, .fail(.operationTimeout), .fail(.requestTimeout),
            .fail(.throttled),
        ]
        let codes: [OpCode] = [.create2, .create2, .delete, .multi, .getChildren, .getData, .exists, .setWatches]
        guard let action = simulation.choice(actions), let code = simulation.choice(codes) else { return }
        simulation.note("the next \(code) of c\(link.process.number) meets \(action)")
        simulation.zooKeeper.faults.append(FakeFault(action: action, code: code, connection: link.connection))
    }

    /// The path of the locks does not exist at first. It is created so early that other faults rarely meet that.
    func spoilFirstLocks() {
        let actions: [FakeFault.Action] = [.cutBefore, .cutAfter, .mute, .fail(.throttled)]
        for path in ["/top", "/top/locks"] {
            guard let action = simulation.choice(actions) else { return }
            simulation.note("the creation of \(path) meets \(action)")
            simulation.zooKeeper.faults.append(FakeFault(action: action, path: path, isWhole: true))
        }
    }

    private func spoilLogin() {
        guard let action = simulation.choice([FakeFault.Action.cutBefore, .cutAfter, .mute]) else { return }
        simulation.note("a step of the next login meets \(action)")
        simulation.zooKeeper.faults.append(FakeFault(action: action, code: .sasl, skip: simulation.number(0...1)))
    }

    private func spoilHandshake() {
        if simulation.conditions.ensemble.sasl != nil, simulation.chance(50) { return spoilLogin() }
        guard let fault = simulation.choice([FakeHandshakeFault.cutBefore, .cutAfter, .swallow]) else { return }
        simulation.note("the next handshake meets \(fault)")
        simulation.zooKeeper.handshakeFaults.append(fault)
    }
}
