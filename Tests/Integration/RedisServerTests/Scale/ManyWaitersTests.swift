import DistributedLocks
import Foundation
import Testing

@testable import RedisTestSupport
@testable import ServerSupport
@testable import TestSupport

extension ScaleTests {
    @Suite struct ManyWaitersTests {
        private static let ttl = longLease

        @Test func `A thousand waiters of ten clients are served in their order, with one message for each release`()
            async throws
        {
            try await TestRedisServer.withClients(11) { server, clients in
                let holder = try await clients[10].acquire("job", ttl: Self.ttl)
                let line = ServingLine("job")
                try await line.rush(Array(clients.dropLast()), each: 100, ttl: Self.ttl)
                try await line.numberByQueue(clients[10])
                let before = try await Counts(server)
                let start = MachineTime.now
                await holder.release()
                let turns = try await line.finish()
                let time = MachineTime.now - start
                #expect(turns.map(\.number) == Array(0..<1_000))
                let counts = try await Counts(server) - before
                print("1,000 hand-overs in \(time / 1_000) ms: \(counts)")
                #expect(1_000...1_010 ~= counts.messages)
                // Each waiter releases once; some confirm their places, a hundred in one command.
                #expect(1_000...1_300 ~= counts.scripts)
                // Each has asked once, and perhaps before in a batch of at least two.
                #expect(before.scripts + counts.scripts <= 2_800)
            }
        }

        @Test func `A dead waiter hides no others from the status of a long queue`() async throws {
            try await TestRedisServer.withClients(2) { server, clients in
                let holder = try await clients[0].acquire("job", ttl: .seconds(600))
                let line = ServingLine("job", timeout: .seconds(600))
                try await line.rush([clients[1]], each: 520, ttl: .seconds(600))
                // A waiter without a heartbeat, within the first page. Scripts remove one only at the front.
                let script = """
                    local place = redis.call('ZRANGE', KEYS[1], 9, 9, 'WITHSCORES')[2]
                    return redis.call('ZADD', KEYS[1], place, string.rep('a', 32))
                    """
                try #require(try await server.command(["EVAL", script, "1", "{job}:dlock:queue"]) == .integer(1))

                try await waitUntil("all waiters") { try await clients[0].status(of: "job").waiters.count == 520 }
                await holder.release()
                #expect(try await line.finish().count == 520)
            }
        }

        /// How many commands a server has carried out.
        struct Counts: Sendable, CustomStringConvertible {
            let scripts: Int
            let messages: Int

            init(scripts: Int, messages: Int) {
                (self.scripts, self.messages) = (scripts, messages)
            }

            init(_ server: TestRedisServer) async throws {
                scripts = try await server.calls("evalsha") + server.calls("eval")
                messages = try await server.calls("publish")
            }

            static func - (lhs: Counts, rhs: Counts) -> Counts {
                Counts(scripts: lhs.scripts - rhs.scripts, messages: lhs.messages - rhs.messages)
            }

            var description: String { "\(scripts) scripts, \(messages) messages" }
        }

        /// A server that does not answer for a while, in the middle of a long queue.
        struct Outage: Sendable, CustomTestStringConvertible {
            let clients: Int
            let waitersEach: Int
            let time: Duration

            var testDescription: String { "\(clients) clients with \(waitersEach) waiters each, \(time)" }
        }

        /// Too short for a client to replace its connection.
        private static let shortOutage = sized(
            Outage(clients: 100, waitersEach: 10, time: .seconds(3)),
            soak: Outage(clients: 2_000, waitersEach: 5, time: .seconds(3))
        )
        /// All waiters miss three heartbeats.
        private static let longOutage = sized(
            Outage(clients: 20, waitersEach: 5, time: .seconds(16)),
            soak: Outage(clients: 2_000, waitersEach: 5, time: .seconds(30))
        )

        @Test(arguments: [shortOutage])
        func `After an outage all waiters are served in their order, and the server is idle`(_ outage: Outage)
            async throws
        {
            try await TestRedisServer.withClients(outage.clients + 1) { server, clients in
                let holder = try await clients[outage.clients].acquire("job", ttl: longLease)
                let line = ServingLine("job", timeout: waitTimeout)
                try await line.rush(Array(clients.dropLast()), each: outage.waitersEach, ttl: longLease)
                try await line.numberByQueue(clients[outage.clients])
                let count = outage.clients * outage.waitersEach
                await holder.release()
                // A slow queue is no failure, but one that stands still is.
                while case let served = line.count, served <= count / 3 {
                    try await waitUntil("the turn after \(served)") { line.count > served }
                }
                try await server.pause()
                try await ContinuousClock().sleep(for: outage.time)
                #expect(line.count < count)
                let start = MachineTime.now
                server.resume()
                let turns = try await line.finish()
                print("\(outage.testDescription): served \((MachineTime.now - start) / 1_000) ms after it")
                #expect(turns.map(\.number) == Array(0..<count))
                try await waitUntilIdle(server)
            }
        }

        @Test(arguments: [longOutage])
        func `After a long outage all waiters are served in their order, and the server is idle`(_ outage: Outage)
            async throws
        {
            try await TestRedisServer.withClients(outage.clients + 1) { server, clients in
                let (observer, count) = (clients[outage.clients], outage.clients * outage.waitersEach)
                let (holder, before) = (try await observer.acquire("job", ttl: longLease), count / 3)
                let line = ServingLine("job", timeout: .seconds(600)) { turn in
                    if turn == before { try await server.pause() }
                }
                try await line.rush(Array(clients.dropLast()), each: outage.waitersEach, ttl: longLease)
                try await line.numberByQueue(observer)
                await holder.release()
                try await waitUntil("a third of the turns") { line.count == before }
                try await ContinuousClock().sleep(for: outage.time)
                let start = MachineTime.now
                server.resume()
                let turns = try await line.finish()
                print("\(outage.testDescription): served \((MachineTime.now - start) / 1_000) ms after it")
                #expect(turns.map(\.number) == Array(0..<count))
                try await waitUntilIdle(server)
            }
        }

        private func waitUntilIdle(_ server: TestRedisServer) async throws {
            try await waitUntil("an idle server") {
                let before = try await Counts(server)
                try await ContinuousClock().sleep(for: .milliseconds(300))
                return try await (Counts(server) - before).scripts == 0
            }
        }

        enum Fate: Sendable, CaseIterable {
            case killed, stopped
        }

        @Test(
            arguments: Fate.allCases
        )
        func `Two hundred waiters that are killed or stopped do not cost the others a lease each`(_ fate: Fate)
            async throws
        {
            // Two hundred of these leases outlast the timeout of the other waiters.
            let ttl = Duration.seconds(2)
            try await TestRedisServer.withClients(9, freeing: []) { server, clients in
                let probe = try await ProbeProcess(server.url)
                let holder = try await clients[8].acquire("job", ttl: Self.ttl)
                let line = ServingLine("job")
                try await line.rush(Array(clients[0..<4]), each: 100, ttl: ttl)
                probe.send("crowd 200 job 2000")
                try await waitUntil("the crowd") { try await server.waiterCount("job") == 600 }
                try await line.rush(Array(clients[4..<8]), each: 100, ttl: ttl)
                try await line.numberByQueue(clients[8], otherWaiters: 200)
                if fate == .killed { try await probe.kill() } else { try await probe.pause() }
                await holder.release()
                let turns = try await line.finish()
                #expect(turns.map(\.number) == Array(0..<400) + Array(600..<1_000))
                let times = turns.map { MachineTime.of($0.token) }
                let gaps = zip(times, times.dropFirst()).map { $1 - $0 }
                print("200 of 1,000 \(fate): the others waited \((gaps.max() ?? 0) / 1_000) ms at the most")
                try await probe.kill()
            }
        }
    }
}
