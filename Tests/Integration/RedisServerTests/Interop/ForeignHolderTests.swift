import DistributedLocks
import RedisLocks
import TestSupport
import Testing

@testable import RedisFake
@testable import ServerSupport

/// Without a message, the first waiter looks again after a third of its lease of 30 s: after 9 s and more.
@Suite(.timeLimit(.minutes(10)))
struct ForeignHolderTests {
    private static let soon = Duration.seconds(6)

    @Test(arguments: ForeignLock.allCases)
    func `A wait ends when the other program deletes its lock, however often it has extended it`(_ foreign: ForeignLock)
        async throws
    {
        // A value in our form counts as the value of our client, which hands over at its release; no program deletes
        // that key.
        guard foreign != .ofOurForm else { return }
        try await OwnStore.with { own in
            let claim = own.makeClaim()
            try await foreign.put(at: OwnStore.key, besides: claim.owner, on: own.server)
            let waiter = try await own.wait(claim)
            for _ in 0..<3 {
                // Long enough for the server to have been asked to report the key's next change.
                try await Task.sleep(for: .milliseconds(100))
                try await own.server.command(["PEXPIRE", OwnStore.key, "60000"])
            }
            try await Task.sleep(for: .milliseconds(100))
            let deleted = own.store.clock.now
            try await own.server.command(["DEL", OwnStore.key])
            #expect(deleted.duration(to: try await waiter.value) < Self.soon)
        }
    }

    @Test func `A wait ends when the other program's lock expires, and not before`() async throws {
        try await OwnStore.with { own in
            try await own.server.command(["SET", OwnStore.key, "token", "PX", "700"])
            let waiter = try await own.wait(own.makeClaim())
            try await own.server.command(["PEXPIRE", OwnStore.key, "1500"])
            let extended = own.store.clock.now
            let waited = extended.duration(to: try await waiter.value)
            // The server has read the time before it has answered.
            #expect(waited > .milliseconds(1_000))
            #expect(waited < .milliseconds(1_500) + Self.soon)
        }
    }

    @Test func `A wait ends when a lock is deleted that took the place of ours meanwhile`() async throws {
        try await OwnStore.with { own in
            // The holder is another client: the server reports changes to that one, not to the waiter.
            try await own.withAnother { other in
                try #require(
                    try await other.acquire(other.makeClaim(), ttl: .seconds(1), waitLimit: .none).grant != nil
                )
                let waiter = try await own.wait(own.makeClaim())
                try await own.server.command(["SET", OwnStore.key, "token", "PX", "60000"])
                // By then the waiter has looked whether the lease of the first holder has ended.
                try await Task.sleep(for: .milliseconds(1_500))
                let deleted = own.store.clock.now
                try await own.server.command(["DEL", OwnStore.key])
                #expect(deleted.duration(to: try await waiter.value) < Self.soon)
            }
        }
    }

    @Test(arguments: [true, false])
    func `A wait goes on in order when the first waiter leaves`(isOfSameClient: Bool) async throws {
        try await OwnStore.with { own in
            try await own.withAnother { other in
                try await own.server.command(["SET", OwnStore.key, "token", "PX", "60000"])
                let claim = own.makeClaim()
                let first = try await (isOfSameClient ? own : other).wait(claim)
                let second = try await own.wait(own.makeClaim())
                first.cancel()
                await #expect(throws: CancellationError.self) { try await first.value }
                _ = try await own.store.release(claim)
                for _ in 0..<2 {
                    try await own.server.command(["PEXPIRE", OwnStore.key, "60000"])
                    try await Task.sleep(for: .milliseconds(200))
                }
                let deleted = own.store.clock.now
                try await own.server.command(["DEL", OwnStore.key])
                #expect(deleted.duration(to: try await second.value) < Self.soon)
            }
        }
    }
}
