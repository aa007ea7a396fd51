import DistributedLocks
import DistributedLocksTesting
import RedisLocks
import TestSupport
import Testing

@testable import RedisFake
@testable import ServerSupport

/// The clients' clock is stopped, so no periodic heartbeat makes up for a missing wake-up.
@Suite(.timeLimit(.minutes(10)))
struct ForeignHolderTests {
    private let clock = ManualClock()

    @Test(arguments: ForeignLock.allCases)
    func `A wait ends when the other program deletes its lock, however often it has extended it`(_ foreign: ForeignLock)
        async throws
    {
        // A value in our form counts as the value of our client, which hands over at its release; no program deletes
        // that key.
        guard foreign != .ofOurForm else { return }
        try await OwnStore.with(clock: clock.leaseClock) { own in
            let claim = own.makeClaim()
            try await foreign.put(at: OwnStore.key, besides: claim.owner, on: own.server)
            let waiter = try await own.wait(claim)
            for _ in 0..<3 {
                // Long enough for the server to have been asked to report the key's next change.
                try await Task.sleep(for: .milliseconds(100))
                try await own.server.command(["PEXPIRE", OwnStore.key, "900000"])
            }
            try await Task.sleep(for: .milliseconds(100))
            try await own.server.command(["DEL", OwnStore.key])
            try await waiter.valueOrTimeout()
        }
    }

    @Test func `A wait ends when the other program's lock expires, and not before`() async throws {
        try await OwnStore.with(clock: clock.leaseClock) { own in
            try await own.server.command(["SET", OwnStore.key, "token", "PX", "900000"])
            let waiter = try await own.wait(own.makeClaim())
            let start = ContinuousClock.now
            try await own.server.command(["PEXPIRE", OwnStore.key, "1500"])
            try await waiter.valueOrTimeout()
            #expect(start.duration(to: .now) > .milliseconds(1_450))
        }
    }

    @Test func `A wait ends when a lock is deleted that took the place of ours meanwhile`() async throws {
        try await OwnStore.with(clock: clock.leaseClock) { own in
            // The holder is another client: the server reports changes to that one, not to the waiter.
            try await own.withAnother { other in
                try #require(
                    try await other.acquire(other.makeClaim(), ttl: .seconds(4), waitLimit: .none).grant != nil
                )
                let waiter = try await own.wait(own.makeClaim())
                try await own.server.command(["SET", OwnStore.key, "token", "PX", "900000"])
                // The waiter looks when the first lease ends. Its heartbeat is due after 4.5 s at the earliest.
                clock.jump(by: .milliseconds(4_100))
                try await Task.sleep(for: .milliseconds(500))
                try await own.server.command(["DEL", OwnStore.key])
                try await waiter.valueOrTimeout()
            }
        }
    }

    @Test(arguments: [true, false])
    func `A wait goes on in order when the first waiter leaves`(isOfSameClient: Bool) async throws {
        try await OwnStore.with(clock: clock.leaseClock) { own in
            try await own.withAnother { other in
                try await own.server.command(["SET", OwnStore.key, "token", "PX", "900000"])
                let claim = own.makeClaim()
                let first = try await (isOfSameClient ? own : other).wait(claim)
                let second = try await own.wait(own.makeClaim())
                first.cancel()
                await #expect(throws: CancellationError.self) { try await first.value }
                _ = try await own.store.release(claim)
                for _ in 0..<2 {
                    try await own.server.command(["PEXPIRE", OwnStore.key, "900000"])
                    try await Task.sleep(for: .milliseconds(200))
                }
                try await own.server.command(["DEL", OwnStore.key])
                try await second.valueOrTimeout()
            }
        }
    }
}
