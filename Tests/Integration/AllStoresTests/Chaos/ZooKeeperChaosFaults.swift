import DistributedLocks

@testable import ServerSupport

/// What goes wrong with the servers of an ensemble.
struct ZooKeeperChaosFaults {
    let ensemble: TestEnsemble
    /// A client that takes locks away by force.
    let service: LockService
    let names: [String]

    var all: [ChaosFault] { servers + disks }

    private var servers: [ChaosFault] {
        [
            ChaosFault("the leader killed, and started again") { duration in
                try await restart([ensemble.leader()], after: duration)
            },
            ChaosFault("a follower killed, and started again") { duration in
                try await restart([ensemble.followers()[0]], after: duration)
            },
            ChaosFault("all servers killed, and started again") { duration in
                try await restart(ensemble.servers, after: duration)
            },
            ChaosFault("the leader stopped") { duration in try await pause(ensemble.leader(), for: duration) },
            ChaosFault("a follower stopped") { duration in try await pause(ensemble.followers()[0], for: duration) },
            ChaosFault("the leader cut off from the others") { duration in
                try await isolate(ensemble.leader(), for: duration * 2)
            },
            ChaosFault("a follower cut off from the others") { duration in
                try await isolate(ensemble.followers()[0], for: duration * 2)
            },
            ChaosFault("locks taken by force", loss: .everything) { _ in
                for name in names { _ = try? await service.forceRelease(name) }
            },
        ]
    }

    /// A server has no room for what it has to write down before it confirms it: it ends, and is started again.
    private var disks: [ChaosFault] {
        ensemble.servers.compactMap { server in
            guard let disk = server.options.disk else { return nil }
            return ChaosFault("the disk of a server full") { duration in
                try disk.fill()
                try await Task.sleep(for: duration)
                disk.makeRoom()
                try await restart([server], after: .zero)
            }
        }
    }

    private func restart(_ servers: [TestZooKeeperServer], after duration: Duration) async throws {
        for server in servers { try await server.kill() }
        try await Task.sleep(for: duration)
        for server in servers { try server.launch() }
        for server in servers { try await server.waitUntilItServes() }
    }

    private func pause(_ server: TestZooKeeperServer, for duration: Duration) async throws {
        try await server.pause()
        try await Task.sleep(for: duration)
        server.resume()
    }

    private func isolate(_ server: TestZooKeeperServer, for duration: Duration) async throws {
        ensemble.isolate(server)
        try await Task.sleep(for: duration)
        ensemble.heal()
        _ = try await ensemble.followers()
    }
}
