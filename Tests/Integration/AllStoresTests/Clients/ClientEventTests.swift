import DistributedLocks
import Glibc
import TestSupport
import Testing

@testable import ServerSupport

/// Checks the JavaScript and Python clients when their program, its child or the server is blocked, stopped or killed.
/// A live program must keep its lock or be told of the loss, and a dead one must free it.
///
/// The owner (a `holder` here) is the program that uses a client. Its child is `dlock serve`, which holds and renews
/// the lock for it. On files a guard process keeps the lock of a killed child while the owner works. A `ClientScene` is
/// an empty store with a Swift client as the rival. A holder stays in its locked block until `leave()`, even after a
/// loss; `block()` stalls its event loop until `unblock()`, which returns the result of an immediate check of the
/// lease.
///
/// Each test runs all clients at once, so that they share its wait for a lease.
@Suite(.timeLimit(.minutes(10))) struct ClientEventTests {
    private static let stores = [TestedStore.redis, .folder]

    // MARK: The owner

    @Test(arguments: stores)
    func `An owner that is blocked for two leases loses nothing`(_ store: TestedStore) async throws {
        let ttl = store == .folder ? .seconds(1) : ClientScene.shortLease
        try await ClientScene.with(store) { scene in
            let holders = try await scene.holders(ttl: ttl)
            for holder in holders { try await holder.block() }
            try await Task.sleep(for: ttl * 2)
            for holder in holders {
                #expect(try await holder.unblock() == "valid", "\(holder.name)")
                try await scene.finishUnharmed(holder)
            }
        }
    }

    @Test(arguments: stores)
    func `A client's lock lasts as long as its block, and dlock serve as long as its owner`(_ store: TestedStore)
        async throws
    {
        try await ClientScene.with(store) { scene in
            for holder in try await scene.holders() {
                let child = try await holder.child()
                try await scene.finishUnharmed(holder)
                try await child.waitForEnd()
            }
        }
    }

    @Test(arguments: stores)
    func `INT and TERM to all processes leave the lock to the owner's cleanup`(_ store: TestedStore) async throws {
        try await ClientScene.with(store) { scene in
            for holder in try await scene.holders() {
                let child = try await holder.child()
                for signal in [SIGINT, SIGTERM] {
                    sendSignal(signal, to: -holder.process.pid)
                    // systemd also reaches other process groups.
                    sendSignal(signal, to: child.pid)
                    // Python may run its handler only when input ends its system call.
                    #expect(try await holder.check() == "valid", "\(holder.name)")
                    try await holder.process.line("signal \(signal)")
                }
                try await scene.finishUnharmed(holder)
            }
        }
    }

    /// With `forks`, a process that the owner has started outlives it, and must not keep the lock.
    @Test(arguments: stores, [false, true])
    func `The lock of a killed owner is free before its lease ends`(_ store: TestedStore, forks: Bool) async throws {
        try await ClientScene.with(store) { scene in
            for holder in try await scene.holders() {
                let child = try await holder.child()
                let fork = forks ? try await holder.fork() : nil
                try await scene.expectBusy(holder.name)
                try await holder.process.kill()
                try await scene.takeTurn(holder.name)
                try await child.waitForEnd()
                if let fork { #expect(!isGone(fork), "\(holder.name)") }
            }
        }
    }

    // MARK: The child

    @Test func `On Redis the owner of a killed child is told while the lease lasts`() async throws {
        try await ClientScene.with(.redis) { scene in
            for holder in try await scene.holders() {
                try await holder.child().kill()
                #expect(try await holder.loss() == "lost dlock_ended", "\(holder.name)")
                try await scene.expectBusy(holder.name)
                #expect(try await holder.leave() == "lost dlock_ended", "\(holder.name)")
                try await holder.exit()
            }
        }
    }

    @Test func `On Redis a blocked owner of a killed child fails its check once a rival can start`() async throws {
        try await ClientScene.with(.redis) { scene in
            let holders = try await scene.holders(ttl: ClientScene.shortLease)
            for holder in holders {
                try await holder.block()
                try await holder.child().kill()
            }
            for holder in holders {
                try await scene.takeTurn(holder.name)
                let loss = try await holder.unblock()
                #expect(["lost dlock_ended", "lost expired"].contains(loss), "\(holder.name)")
                #expect(try await holder.loss() == loss, "\(holder.name)")
                #expect(try await holder.leave() == loss, "\(holder.name)")
            }
        }
    }

    @Test(arguments: [false, true])
    func `On Redis the owner of a stopped child keeps its own deadline`(isBlocked: Bool) async throws {
        try await ClientScene.with(.redis) { scene in
            let holders = try await scene.holders(ttl: ClientScene.shortLease)
            for holder in holders where isBlocked { try await holder.block() }
            try await Self.withStoppedChildren(of: holders) {
                for holder in holders {
                    try await scene.takeTurn(holder.name)
                    if isBlocked { #expect(try await holder.unblock() == "lost expired", "\(holder.name)") }
                    #expect(try await holder.loss() == "lost expired", "\(holder.name)")
                }
            }
            for holder in holders { #expect(try await holder.leave() == "lost expired", "\(holder.name)") }
        }
    }

    /// File locks do not expire, so the lock must outlast its TTL without renewals.
    @Test func `On files the lock of a stopped child stays held`() async throws {
        try await ClientScene.with(.folder) { scene in
            let holders = try await scene.holders(ttl: .seconds(1))
            try await Self.withStoppedChildren(of: holders) {
                try await Task.sleep(for: .seconds(2))
                for holder in holders {
                    try await scene.expectBusy(holder.name)
                    #expect(try await holder.check() == "valid", "\(holder.name)")
                }
            }
            for holder in holders { try await scene.finishUnharmed(holder) }
        }
    }

    @Test(arguments: [false, true])
    func `On files the lock of a killed child lasts until its owner leaves or dies`(dies: Bool) async throws {
        try await ClientScene.with(.folder) { scene in
            for holder in try await scene.holders() {
                let child = try await holder.child()
                let lockGuard = try await child.lockGuard()
                try await child.kill()
                #expect(try await holder.loss() == "lost dlock_ended", "\(holder.name)")
                let rival = try await scene.service.lock(holder.name).queue()
                if dies {
                    try await holder.process.kill()
                } else {
                    #expect(try await holder.leave() == "lost dlock_ended", "\(holder.name)")
                }
                #expect(try await rival.value.release() == .released, "\(holder.name)")
                try await lockGuard.waitForEnd()
            }
        }
    }

    @Test func `On files a killed child and guard free the lock at once, and the rival has a larger token`()
        async throws
    {
        try await ClientScene.with(.folder) { scene in
            for holder in try await scene.holders() {
                let token = try await holder.process.line("held")
                let child = try await holder.child()
                let lockGuard = try await child.lockGuard()
                try await child.kill()
                try await lockGuard.kill()
                let rival = try await scene.service.lock(holder.name).acquire(timeout: waitTimeout)
                #expect(try rival.fencingToken.rawValue > #require(UInt64(token)))
                #expect(try await holder.loss() == "lost dlock_ended", "\(holder.name)")
                #expect(try await holder.leave() == "lost dlock_ended", "\(holder.name)")
                #expect(await rival.release() == .released)
            }
        }
    }

    private static func withStoppedChildren(of holders: [ClientHolder], _ body: () async throws -> Void) async throws {
        var children: [Descendant] = []
        for holder in holders { children.append(try await holder.child()) }
        defer { for child in children { child.resume() } }
        for child in children { try await child.pause() }
        try await body()
    }

    // MARK: The store

    @Test func `The owner is told within the lease that the server is stopped`() async throws {
        try await TestedStore.redis.withServer(.own) { server in
            try await ClientScene.with(url: server.url(for: .patient)) { scene in
                let holders = try await scene.holders(ttl: ClientScene.shortLease)
                try await server.pause()
                try await Task.sleep(for: ClientScene.shortLease)
                for holder in holders {
                    #expect(try await holder.check() == "lost expired", "\(holder.name)")
                    #expect(try await holder.loss() == "lost expired", "\(holder.name)")
                }
                server.resume()
                for holder in holders { #expect(try await holder.leave() == "lost expired", "\(holder.name)") }
            }
        }
    }

    /// Files have no server to stop.
    @Test func `The owner is told that its lock in a file was released by force`() async throws {
        try await ClientScene.with(.folder) { scene in
            for holder in try await scene.holders() {
                _ = try await scene.service.forceRelease(holder.name)
                #expect(try await holder.loss() == "lost revoked", "\(holder.name)")
                #expect(try await holder.leave() == "lost revoked", "\(holder.name)")
            }
        }
    }
}
