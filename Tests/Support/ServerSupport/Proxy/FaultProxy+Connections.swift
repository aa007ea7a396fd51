import Glibc
import Synchronization

// What the proxy's own threads and connections use.
extension FaultProxy {
    func adopt(_ client: Int32, from listener: Int32) {
        let place: (number: Int, target: Int)? = state.withLock { state in
            guard state.listener == listener, !state.targets.isEmpty else { return nil }
            state.lastNumber += 1
            return (state.lastNumber, state.targets[(state.lastNumber - 1) % state.targets.count])
        }
        guard let place, let server = try? Descriptors.connect(place.target) else {
            close(client)
            if place != nil { state.withLock { $0.accepted += 1 } }
            return
        }
        let connection = ProxyConnection(self, number: place.number, client: client, server: server)
        let isWanted = state.withLock { state in
            connection.stall(state.stalled)
            state.connections[place.number] = connection
            // Not before: a test that has seen the connection relies on it that ``cut()`` cuts it.
            state.accepted += 1
            return state.listener == listener
        }
        if !isWanted { connection.cut() }
        connection.start()
    }

    func remove(_ number: Int) {
        _ = state.withLock { $0.connections.removeValue(forKey: number) }
    }

    func delay(_ direction: Direction) -> Duration {
        state.withLock { $0.delays[direction] ?? .zero }
    }

    /// Counts a request, and finds the first rule for it. All rules count it.
    func rule(for request: Wire.Request) -> ProxyRule<Wire>? {
        let rules = state.withLock { state in
            state.requests.append(request)
            return state.rules
        }
        return rules.filter { $0.applies(to: request) }.first
    }

    func note(_ reply: Wire.Reply) {
        state.withLock { $0.replies.append(reply) }
    }
}
