import DistributedLocks
import HistoryChecking
import Testing

@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// Clients that keep using a store during its maintenance, and that notice any lost write.
///
/// Their leases outlast the test. So a lost release stops the turns on its name, and a lost grant stays visible.
struct MaintenanceLoad: Sendable {
    private static let contendedNames = (0..<4).map { "contended-\($0)" }

    private let clients: [LockService]
    private let history = LockHistory()
    private let keptLeases = Shared<[Lease]>([])
    private let isDone = Shared(false)

    private init(_ clients: [LockService]) {
        self.clients = clients
    }

    /// Performs the maintenance under load, without the pause that follows it.
    /// Expects exclusion, increasing tokens, no lost lock and no failed request.
    static func run(on url: String, during maintenance: () async throws -> Void) async throws {
        let clients = try (0..<3).map { _ in
            LockService.quiet(try RedisStore(url + TestRedisServer.noPause, logger: .quiet))
        }
        try await closing(all: clients) { try await MaintenanceLoad($0).run(during: maintenance) }
    }

    private func run(during maintenance: () async throws -> Void) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for client in clients {
                for name in Self.contendedNames { group.addTask { try await contend(for: name, client) } }
            }
            group.addTask { try await collectLocks() }
            try await withCleanup({ isDone.withLock { $0 = true } }) {
                try await waitForProgress()
                try await maintenance()
                try await waitForProgress()
            }
            try await group.waitForAll()
        }
        try await expectNoLostGrant()
        history.finish()
        #expect(history.violations.isEmpty, "\(history.violations)")
        let failures = history.events.filter { event in
            switch event.kind {
            case .lost, .denied: true
            default: false
            }
        }
        #expect(failures.isEmpty, "\(failures)")
    }

    private var isRunning: Bool { !isDone.withLock { $0 } && !Task.isCancelled }

    private func contend(for name: String, _ client: LockService) async throws {
        let lock = try client.lock(name, options: LockOptions(ttl: longLease))
        while isRunning {
            await history.takeTurn(lock, waitLimit: waitTimeout, hold: .milliseconds(30), cancelledAfter: nil)
        }
    }

    /// Takes one new lock after the other, and keeps them all.
    private func collectLocks() async throws {
        while isRunning {
            let number = keptLeases.withLock { $0.count }
            let lease = try await clients[0].acquire("kept-\(number)", ttl: longLease)
            keptLeases.withLock { $0.append(lease) }
            try await Task.sleep(for: .milliseconds(30))
        }
    }

    private func waitForProgress() async throws {
        let keptCount = keptLeases.withLock { $0.count }
        try await waitUntil("new locks") { keptLeases.withLock { $0.count } > keptCount + 1 }
        for name in Self.contendedNames {
            let token = history.lastToken(of: name)
            try await waitUntil("a turn on \(name)") { history.lastToken(of: name) != token }
        }
    }

    private func expectNoLostGrant() async throws {
        for (number, lease) in keptLeases.withLock({ $0 }).enumerated() {
            let name = "kept-\(number)"
            try await waitForSuccess(of: "the status of \(name)") {
                let holders = try await clients[1].status(of: name).holders
                #expect(holders.count == 1, "the server has lost \(name)")
            }
            #expect(await lease.release() == .released, "\(name)")
        }
    }
}
