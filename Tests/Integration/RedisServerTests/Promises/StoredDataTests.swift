import DistributedLocks
import Testing

@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// What earlier versions of `dlock` have left on a server opens, whole: see `Tests/StoredData`.
@Suite struct StoredDataTests {
    /// A server with the keys, whose clock goes on from the time at which they were written down.
    private struct Scene {
        let clock: FakeClock
        let service: LockService
        /// The last token of each name.
        let tokens: [String: FencingToken]

        /// Makes a connection that listens to the channels of all waiters, so that they count as alive.
        let listen: () async throws -> PlainConnection
        /// Sets the clock, counted from that time.
        let setClock: (Duration) throws -> Void
    }

    /// How long the leases last.
    private static let ttl = Duration.seconds(600)

    private static func with(_ commit: String = "712338d", _ body: (Scene) async throws -> Void) async throws {
        let lines = try StoredData("\(commit)/redis/keys").lines
        let written = try #require(Int64(lines[0][1]))
        let behind = Duration.microseconds(written - WallClock.system.now.microseconds)
        let clock = try await blocking { try FakeClock() }
        try clock.set(ahead: behind)
        try await TestRedisServer.with(.system, TestRedisServer.Options(clock: clock)) { server in
            let connection = try await server.connect()
            for line in lines.dropFirst() {
                if case .error(let error) = try await connection.command(line) { Issue.record("\(line): \(error)") }
            }
            func listen() async throws -> PlainConnection {
                let listener = try await server.connect()
                for line in lines where line[0] == "HSET" && line.count == 4 {
                    let words = line[3].split(separator: " ", maxSplits: 3)
                    guard words.count == 4, let client = ClientText(words[3]) else { continue }
                    try await listener.command(["SUBSCRIBE", "dlock:\(client.client)"])
                }
                return listener
            }
            let service = LockService(try RedisStore("redis://127.0.0.1:\(server.port)"))
            let scene = Scene(clock: clock, service: service, tokens: try tokens(lines), listen: listen) {
                try clock.set(ahead: behind + $0)
            }
            do { try await body(scene) } catch {
                await service.close()
                throw error
            }
            await service.close()
        }
    }

    private static func tokens(_ lines: [[String]]) throws -> [String: FencingToken] {
        var tokens: [String: FencingToken] = [:]
        for line in lines where line[0] == "SET" && line[1].hasSuffix(":fence") {
            let lock = try #require(LockKeys.lock(besides: KeyBytes(line[1])))
            tokens[lock.text] = FencingToken(rawValue: try #require(UInt64(line[2])))
        }
        return tokens
    }

    @Test func `All holders and waiters are seen, in their modes and their order`() async throws {
        try await Self.with { scene in
            // However slow the machine is, no waiter has missed three heartbeats.
            try scene.setClock(.seconds(-30))
            let listener = try await scene.listen()
            defer { withExtendedLifetime(listener) {} }
            let found = try await scene.service.list()
            let modes = Dictionary(
                uniqueKeysWithValues: found.map { ($0.name.text, ($0.holders + $0.waiters).map(\.mode)) }
            )
            let two = LockMode.permit(of: 2)
            #expect(
                modes == [
                    "alone": [.exclusive], "backup": [.exclusive, .exclusive, .shared], "cooldown": [.exclusive],
                    "catalog": [.shared, .shared, .exclusive], "deploy": [.exclusive], "deploy/permit": [two],
                    "deploy/read": [.shared], "orders/{42}": [.exclusive], "uploads": [two, two, two],
                ]
            )
            for status in found {
                #expect(status.holders.compactMap(\.token).max() == scene.tokens[status.name.text], "\(status.name)")
                for holder in status.holders {
                    #expect(holder.owner != nil && holder.holder.heldSince != nil && holder.holder.host == "vm")
                    #expect((.zero...Self.ttl + .seconds(30)).contains(try #require(holder.remaining)))
                }
                for waiter in status.waiters { #expect(waiter.owner != nil && waiter.holder.waitingSince != nil) }
            }
            let backup = try await scene.service.status(of: "backup")
            #expect(backup.holders.map(\.holder.label) == ["pg_dump"])
            #expect(backup.waiters.map(\.holder.label) == ["first in line", "sleep"])
        }
    }

    @Test(arguments: [Duration.zero, .seconds(-3_600)])
    func `Tokens grow on, also if the clock of the server was set back`(_ change: Duration) async throws {
        try await Self.with { scene in
            try scene.setClock(change)
            #expect(scene.tokens.count == 12)
            for (name, last) in scene.tokens {
                _ = try await scene.service.forceRelease(name)
                let lease = try await scene.service.lock(name).acquire(timeout: .zero)
                #expect(lease.fencingToken > last, "\(name)")
                await lease.release()
            }
            #expect(try await scene.service.list().isEmpty)
        }
    }

    @Test func `Names are free when the leases of the dead have ended, and their waiters are passed over`() async throws
    {
        try await Self.with { scene in
            let names = try await scene.service.list().map(\.name.text)
            #expect(names.count == 9)
            for name in names {
                await #expect(throws: LockError.self) { _ = try await scene.service.lock(name).acquire(timeout: .zero) }
            }
            try scene.setClock(Self.ttl + .seconds(1))
            for name in names {
                let lease = try await scene.service.lock(name).acquire(timeout: waitTimeout)
                #expect(lease.fencingToken > (try #require(scene.tokens[name])), "\(name)")
                await lease.release()
            }
            #expect(try await scene.service.list().isEmpty)
        }
    }

    @Test func `Slots that have had their run are remembered`() async throws {
        try await Self.with { scene in
            let (nightly, invoices) = (try scene.service.lock("nightly"), try scene.service.lock("invoices"))
            let day = Duration.seconds(86_400)
            guard case .alreadyDone(let run) = try await nightly.once(per: day, { _ in }),
                case .alreadyDone(let other) = try await invoices.once(in: "2026-11", { _ in })
            else {
                Issue.record("it has run twice")
                return
            }
            #expect(run.holder.label == "report" && run.holder.host == "vm" && other.slot == .named("2026-11"))
            #expect(try await invoices.once(in: "2026-12") { _ in 1 } == .ran(1))
            try scene.setClock(day)
            #expect(try await nightly.once(per: day) { _ in 2 } == .ran(2))
        }
    }

    @Test func `Leases without a process are renewed and released by their texts`() async throws {
        try await Self.with { scene in
            let texts = try StoredData("712338d/redis/leases").lines.map { $0[0] }
            let leases = try texts.map { try #require(DetachedLease($0)) }
            #expect(leases.map(\.name.text) == ["deploy", "deploy/read", "deploy/permit"])
            for (lease, text) in zip(leases, texts) {
                #expect(lease.description == text && lease.ttl == Self.ttl)
                try await scene.service.renew(lease, ttl: Self.ttl * 3)
                #expect(try await scene.service.remainingTime(of: lease) > Self.ttl * 2)
                try await scene.service.release(lease)
                await #expect(throws: LockError.lost(lease.name, .ended)) { try await scene.service.release(lease) }
                let next = try await scene.service.lock(lease.name).acquire(timeout: .zero)
                #expect(next.fencingToken > lease.fencingToken)
                await next.release()
            }
        }
    }

    @Test(arguments: StoredScene.commits)
    func `Holders, waiters, pools, sequences and histories are read whole`(_ commit: String) async throws {
        let stored = try StoredScene("\(commit)/redis")
        try await Self.with(commit) { scene in
            try scene.setClock(.zero - Self.ttl)
            let listener = try await scene.listen()
            defer { withExtendedLifetime(listener) {} }
            try await stored.expectAlive(in: scene.service)
            try await stored.expectDetachedLeases(in: scene.service)
        }
    }

    @Test(arguments: StoredScene.commits)
    func `Sequences, histories and jobs go on when the leases have ended`(_ commit: String) async throws {
        try await Self.with(commit) { scene in
            try scene.setClock(Self.ttl * 2)
            try await StoredScene("\(commit)/redis").expectEnded(in: scene.service)
        }
    }

    @Test(arguments: StoredScene.commits)
    func `Tokens increase although the clock was set back`(_ commit: String) async throws {
        try await Self.with(commit) { scene in
            try scene.setClock(.seconds(-3_600))
            try await StoredScene("\(commit)/redis").expectHigherTokensAfterForcedReleases(in: scene.service)
        }
    }
}
