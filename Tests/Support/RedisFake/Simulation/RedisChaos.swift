import DistributedLocksTesting
import NetworkTestSupport
import TestSupport

@testable import RedisLocks

/// Makes what goes wrong with the servers.
struct RedisChaos {
    let simulation: RedisSimulation

    func make(_ trouble: RedisTrouble) {
        switch trouble {
        case .restarts, .losses, .failovers, .lags, .refusals, .evictions, .clocks, .maintenance:
            RedisServerTrouble(simulation).make(trouble, lasting: simulation.faultDuration())
        case .requests: spoilRequest()
        case .operators: RedisServerTrouble(simulation).deleteKeys()
        case .foreigners:
            guard let name = simulation.choice(simulation.conditions.names) else { return }
            let foreigner = RedisForeigner(simulation, name: name)
            simulation.foreigners.append(foreigner)
            foreigner.contend(for: simulation.time(.zero...simulation.conditions.leaseTime))
        }
    }

    private func spoilRequest() {
        let actions: [FakeFault.Action] = [
            .cutBefore, .cutAfter, .cutAfter, .fail("BUSY Redis is busy running a script."),
            .fail("LOADING Redis is loading the dataset in memory"), .fail("ERR nonsense"),
            .fail("NOSCRIPT No matching script. Please use EVAL."),
        ]
        // No user of the simulation leaves notes, and most runs make no marks.
        let scripts = Script.all.filter { ![.note, .writeNote, .mark, .sift].contains($0) }
        let texts =
            scripts.map(\.sha1) + [Script.acquire.sha1, Script.release.sha1, "hello", "subscribe", "client", "wait"]
        guard let action = simulation.choice(actions), let text = simulation.choice(texts) else { return }
        // A server that answers at all ends a connection, unless it never lets this client do so.
        if text == "client", case .fail(let error) = action, !RESPError(text: error).isTransient { return }
        simulation.note("the next \(Script.all.first { $0.sha1 == text }?.name ?? text) meets \(action)")
        simulation.redis.faults.append(FakeFault(action: action, text: text))
    }
}
