import DistributedLocks
import TestSupport
import Testing

@testable import RedisLocks
@testable import ServerSupport

@Suite struct PauseTests {
    private static let ttl = Duration.seconds(3)

    @Test(arguments: [true, false])
    func `A request that arrives after its withdrawal is refused`(isHeld: Bool) async throws {
        try await TestRedisServer.withClients(1) { server, others in
            try await RedisProxy.with(server) { proxy in
                try await closing(all: makeClients(1, at: proxy.port, requestTimeout: .milliseconds(500))) { clients in
                    try await clients[0].warmUp()
                    let holder = isHeld ? try await others[0].acquire("job", ttl: longLease) : nil
                    let rule = proxy.when(.holdRequest) { $0.contains(Script.acquire.sha1) }
                    await #expect(throws: LockError.self) {
                        try await clients[0].acquire("job", ttl: longLease, timeout: .milliseconds(300))
                    }
                    await clients[0].drain()
                    let token = try await server.command(["GET", "{job}:dlock:fence"])
                    rule.letGo()
                    // The client has ended its first connection in the server.
                    try await waitUntil("the end of the late request") { proxy.connectionCount == 1 }
                    #expect(try await server.command(["GET", "{job}:dlock:fence"]) == token)
                    #expect(try await server.waiterCount("job") == 0)
                    if let holder {
                        #expect(holder.state == .held)
                        await holder.release()
                    }
                    try await server.expectFree("job")
                    let next = try #require(try await others[0].lock("job").tryAcquire())
                    await next.release()
                }
            }
        }
    }

    @Test func `A waiter that is stopped is passed over, and gets its turn later`() async throws {
        try await TestRedisServer.withClients(2) { server, clients in
            let probe = try await ProbeProcess(server.url)
            let holder = try await clients[0].acquire("job", ttl: longLease)
            try await probe.queue("patient", for: "job 1000")
            try await probe.queue("hasty", for: "job 1000 3000")
            let line = ServingLine("job")
            try await line.join(clients[1], 0, ttl: Self.ttl)
            try await probe.pause()
            await holder.release()
            // It was granted to the stopped process, and had to run out; the second one was silent for as long.
            #expect(try await line.finish().count == 1)
            let blocker = try await clients[0].acquire("job", ttl: Self.ttl)
            try await ContinuousClock().sleep(for: .seconds(2))
            probe.resume()
            try await probe.expect("failed hasty ")
            #expect(probe.lines("granted patient ").isEmpty)
            try await blocker.waitForRenewal()
            await blocker.release()
            #expect(try await probe.granted("patient") > blocker.fencingToken)
            #expect(try await probe.release("patient") == "released")
        }
    }
}
