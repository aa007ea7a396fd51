import DistributedLocks
import Testing

@testable import RedisLocks
@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

/// A newer version may write states and modes to Redis that this one does not know. Such a lock must never count as
/// free, or as another program's: it is held, and its label advises an upgrade.
///
/// The tests write the entries by hand. "loans" is an invented state, in the place of "dlock", and "w4" an invented
/// mode.
@Suite struct NewerVersionTests {
    private static let owner = "0123456789abcdef0123456789abcdef"
    /// The end of an entry: the time of the request, the client's ID, its pid, host and label.
    private static let client = "1700000000000000 \(owner) 4711 web-3 label"
    private static let newer = Holder(
        host: "web-3",
        processID: 4_711,
        label: "its entry was written by a newer version of this package; upgrade this program",
        waitingSince: UnixTime(microseconds: 1_700_000_000_000_000)
    )

    private static func with(_ body: (TestRedisServer, LockService) async throws -> Void) async throws {
        try await TestRedisServer.with { server in
            let service = LockService(try RedisStore("redis://127.0.0.1:\(server.port)"))
            do { try await body(server, service) } catch {
                await service.close()
                throw error
            }
            await service.close()
        }
    }

    @Test func `A lock in an unknown state is held, and says why it cannot be read`() async throws {
        try await Self.with { server, service in
            try await server.command([
                "SET", "a", "\(Self.owner) loans 1700000000000001 0 \(Self.client)", "PX", "60000",
            ])
            #expect(try await service.status(of: "a").holders.map(\.holder) == [Self.newer])
            let error = await #expect(throws: LockError.self) {
                _ = try await service.lock("a").acquire(timeout: .zero)
            }
            #expect(
                error?.description.hasSuffix("was written by a newer version of this package; upgrade this program)")
                    == true
            )
        }
    }

    @Test func `Holders and waiters in an unknown mode are shown, and not passed over`() async throws {
        try await Self.with { server, service in
            let held = "\(Self.owner) dlock 1700000000000001 0 \(Self.client)"
            try await server.command(["ZADD", "a", "9000000000000", Self.owner])
            try await server.command(["HSET", "{a}:dlock:clients", "held:\(Self.owner)", held, "mode", "w4"])
            #expect(try await service.status(of: "a").holders.map(\.holder) == [Self.newer])
            await #expect(throws: LockError.self) {
                _ = try await service.readWriteLock("a").read.acquire(timeout: .zero)
            }

            try await server.command(["ZADD", "{b}:dlock:queue", "1700000000000000", Self.owner])
            let beat = ["beat:\(Self.owner)", "9000000000000000"]
            try await server.command(["HSET", "{b}:dlock:clients", Self.owner, "w4 30000 1f \(Self.client)"] + beat)
            // A waiter counts only while its client is subscribed.
            let listener = try await server.connect()
            try await listener.command(["SUBSCRIBE", "dlock:\(Self.owner)"])
            #expect(try await service.status(of: "b").waiters.map(\.holder) == [Self.newer])
        }
    }

    @Test func `A damaged or foreign value is not taken for that of a newer version`() {
        let foreign = [Holder(label: "another program's lock")]
        for text in [
            "\(Self.owner) lend 1 0 \(Self.client)", "\(Self.owner) LOANS 1 0 \(Self.client)", "a loans 1 0 b", "x",
        ] {
            #expect(LockValue.holders(kind: "string", texts: [text]) == foreign, "\(text)")
        }
        let held = RESPValue.array([.text("\(Self.owner) dlock 1 0 \(Self.client)"), .integer(5)])
        let status = StatusAnswer(.array([.text("several"), .text(""), held, .array([])]))
        #expect(status?.holders.first?.holder.label == "label")
    }
}
