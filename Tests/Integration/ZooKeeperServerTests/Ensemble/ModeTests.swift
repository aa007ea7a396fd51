import DistributedLocks
import HistoryChecking
import TestSupport
import Testing

@testable import ServerSupport
@testable import ZooKeeperLocks

extension EnsembleTests {
    /// Readers, writers and holders of permits, at ensembles as people have them.
    @Suite(.serialized) struct ModeTests {
        private static let permits = 2

        /// Many users have their turns, each once: writers, readers, and holders of permits of another name.
        private static func takeTurns(_ count: Int, _ services: [LockService], _ history: LockHistory) async throws {
            try await withThrowingTaskGroup(of: Void.self) { group in
                for number in 0..<count {
                    let service = services[number % services.count]
                    let modes: [LockMode] = [.exclusive, .shared, .shared, .permit(of: permits), .permit(of: permits)]
                    let mode = modes[number % modes.count]
                    let lock = try service.lock(mode.kind == .permit ? "permits" : EnsembleScene.name, in: mode)
                    group.addTask {
                        let id = history.ask(process: "\(number)", name: lock.name.text, mode: lock.mode)
                        let lease = try await lock.acquire()
                        #expect(history.grant(id, lease))
                        try await Task.sleep(for: .milliseconds(5))
                        history.release(id)
                        #expect(await lease.release() == .released)
                        history.record(.released(id))
                    }
                }
                try await group.waitForAll()
            }
        }

        @Test func `Fifty waiters of all modes have their turns, though all servers are restarted one after the other`()
            async throws
        {
            let history = LockHistory()
            try await EnsembleScene.with { scene in
                let services = try await scene.clients(5, session: .seconds(20))
                var held = [try await services[0].lock(EnsembleScene.name).acquire()]
                for _ in 0..<Self.permits {
                    held.append(try await services[0].semaphore("permits", permits: Self.permits).permit.acquire())
                }
                let turns = Task { try await Self.takeTurns(50, services, history) }
                var waiting = 0
                try await waitUntil("fifty waiters", details: { "\(waiting)" }) {
                    waiting = 0
                    for name in [EnsembleScene.name, "permits"] {
                        waiting += try await services[1].status(of: name).waiters.count
                    }
                    return waiting == 50
                }
                for server in scene.ensemble.servers {
                    try await server.restart()
                    #expect(try await scene.ensemble.followers().count == 2)
                }
                for lease in held { #expect(await lease.release() == .released) }
                try await turns.value
                #expect(try await services[0].list().isEmpty)
            }
            history.finish()
            #expect(history.violations == [])
            #expect(history.grants == 50)
        }

        @Test
        func
            `All modes work over TLS, for a user with a password whose nodes are closed to others, and at an observer`()
            async throws
        {
            let certificates = try await TestCertificates.make()
            var options = TestZooKeeperServer.Options()
            options.tls = .init(certificates: certificates, clients: .must)
            options.hasObserver = true
            let history = LockHistory()
            try await TestEnsemble.with(options) { ensemble in
                let services = try ensemble.servers.map { server in
                    let options = "acl=creator&session-timeout=40s&timeout=40s&\(certificates.query)"
                    let url = "zookeepers://app:secret@localhost:\(try #require(server.tlsPort))/locks?\(options)"
                    return LockService(try ZooKeeperStore(url))
                }
                try await Self.takeTurns(30, services, history)
                let stranger = LockService(try ZooKeeperStore("zookeeper://\(ensemble.addresses)/locks"))
                await expectError("denied") {
                    try await stranger.lock(EnsembleScene.name).acquire(timeout: waitTimeout)
                }
                for service in services + [stranger] { await service.close() }
            }
            history.finish()
            #expect(history.violations == [])
            #expect(history.grants == 30)
        }
    }
}
