import TestSupport

/// A primary and its replica, which change places when something happens to the primary.
final class RedisPair: Sendable {
    private let places: Shared<(primary: TestRedisServer, replica: TestRedisServer)>
    let ports: [Int]

    private init(_ primary: TestRedisServer, _ replica: TestRedisServer) {
        places = Shared((primary, replica))
        ports = [primary.port, replica.port]
    }

    /// Runs a pair as long as the body runs, however that ends.
    static func with(_ body: (RedisPair) async throws -> Void) async throws {
        try await TestRedisServer.withPair { try await body(RedisPair($0, $1)) }
    }

    var primary: TestRedisServer { places.withLock { $0.primary } }

    private var replica: TestRedisServer { places.withLock { $0.replica } }

    /// The replica becomes the primary.
    private func promote() async throws {
        try await replica.promote()
        places.withLock { $0 = ($0.replica, $0.primary) }
    }

    /// What was the primary becomes the replica of what is the primary now.
    private func follow() async throws {
        try await replica.follow(primary.port)
        try await replica.waitForPrimary()
    }

    /// What goes wrong with the pair. With `replicas=1` holders lose nothing by any of it.
    var faults: [ChaosFault] {
        [
            ChaosFault("the primary killed, the replica promoted") { [self] duration in
                try await primary.kill()
                try await promote()
                try await Task.sleep(for: duration)
                try await replica.restart(keepingData: false)
                try await follow()
            },
            ChaosFault("the primary stopped, the replica promoted") { [self] duration in
                try await primary.pause()
                try await promote()
                try await Task.sleep(for: duration)
                replica.resume()
                try await follow()
            },
            ChaosFault("the primary stopped", begin: { [self] in try await primary.pause() }) { [self] in
                primary.resume()
            },
            ChaosFault("the replica stopped", begin: { [self] in try await replica.pause() }) { [self] in
                replica.resume()
            },
            ChaosFault("the replica killed, and started again") { [self] duration in
                try await replica.kill()
                try await Task.sleep(for: duration)
                try await replica.restart(keepingData: false)
                try await follow()
            },
            ChaosFault("all connections to the primary ended") { [self] _ in
                for kind in ["normal", "pubsub"] { try await primary.command(["CLIENT", "KILL", "TYPE", kind]) }
            },
        ]
    }
}
