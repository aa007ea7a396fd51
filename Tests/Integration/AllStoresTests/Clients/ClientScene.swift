import DistributedLocks
import LockStores
import TestSupport
import Testing

@testable import ServerSupport

/// An empty store, and a Swift client that watches it and is the rival of all holders.
struct ClientScene: Sendable {
    /// For tests in which a lease has to end. It survives a stall of 10 s: a renewal is due after 10 s and
    /// reported within 5 s more, and the deadline comes after almost 25 s.
    static let shortLease = Duration.seconds(30)

    let url: String
    let service: LockService

    static func with(_ store: TestedStore, _ body: (ClientScene) async throws -> Void) async throws {
        try await store.withURL(.patient) { try await with(url: $0, body) }
    }

    static func with(url: String, _ body: (ClientScene) async throws -> Void) async throws {
        var configuration = LockConfiguration()
        configuration.ttl = longLease
        configuration.releaseTimeout = waitTimeout
        try await closing(LockService(url: url, configuration: configuration)) { service in
            try await body(ClientScene(url: url, service: service))
        }
    }

    /// Starts a program with each client, and waits until each holds a name of its own.
    func holders(_ prefix: String = "job", ttl: Duration = longLease) async throws -> [ClientHolder] {
        var holders: [ClientHolder] = []
        for client in LanguageClient.allCases {
            let holder = try ClientHolder(client, store: url, name: "\(prefix)-\(client)", ttl: ttl)
            try await holder.process.line("held")
            holders.append(holder)
        }
        return holders
    }

    func expectBusy(_ name: String, sourceLocation: SourceLocation = #_sourceLocation) async throws {
        let lease = try await service.lock(name).tryAcquire()
        #expect(lease == nil, "\(name) is free", sourceLocation: sourceLocation)
    }

    /// Waits for the lock, and releases it.
    func takeTurn(_ name: String) async throws {
        let lease = try await service.lock(name).acquire(timeout: waitTimeout)
        #expect(await lease.release() == .released)
    }

    func waitForWaiters(_ count: Int, of name: String) async throws {
        try await waitUntil("\(count) waiters of \(name)") {
            try await service.status(of: name).waiters.count == count
        }
    }

    /// Expects that a holder still has its lock, and that the lock passes on when the holder leaves its block.
    func finishUnharmed(_ holder: ClientHolder) async throws {
        try await expectBusy(holder.name)
        #expect(try await holder.check() == "valid", "\(holder.name)")
        #expect(!holder.wasInterrupted, "\(holder.name)")
        #expect(try await holder.leave() == "released", "\(holder.name)")
        try await takeTurn(holder.name)
        try await holder.exit()
    }
}
