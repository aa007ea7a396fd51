import DistributedLocks
import DistributedLocksTesting
import Foundation
import NIOCore
import NIOPosix
import NetworkSupport
import TestSupport
import Testing

@testable import RedisLocks

@Suite struct OverdueTests {
    /// A connection that swallows what is sent.
    private struct Hole: Transport {
        func write(_ bytes: ByteBuffer) {}
        func close() {}
    }

    /// A connection without a server, on an event loop that can be held up.
    private static func makeConnection(
        _ clock: ManualClock,
        _ timers: Timers,
        _ group: MultiThreadedEventLoopGroup
    ) async throws -> RedisConnection {
        let eventLoop = group.any()
        return try await eventLoop.submit {
            let reader = ReplyReader(clock: clock.leaseClock, configuration: RedisConfiguration())
            reader.transport = Hole()
            return RedisConnection(reader: reader, eventLoop: eventLoop, timers: timers)
        }.get()
    }

    @Test func `A request that is made during a look at older ones expires in time`() async throws {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let clock = ManualClock()
        let timers = Timers(clock: clock.leaseClock)
        let connection = try await Self.makeConnection(clock, timers, group)
        func exchange(_ seconds: Int) -> PendingRequest {
            let deadline = LeaseClock.Instant(offset: .seconds(seconds))
            return PendingRequest([RedisCommand("PING")], deadline: deadline, sent: clock.now)
        }
        let first = exchange(1)
        connection.send(first)
        first.fail(.cancelled)
        // The event loop is busy while the first deadline passes and the second request is made.
        let gate = DispatchSemaphore(value: 0)
        connection.eventLoop.execute { gate.wait() }
        clock.jump(by: .seconds(1))
        try await waitUntil("the first check") { clock.sleeperCount == 0 }
        try await Task.sleep(for: .milliseconds(100))
        let second = exchange(2)
        connection.send(second)
        gate.signal()
        try await connection.eventLoop.submit {}.get()
        try await connection.eventLoop.submit {}.get()
        clock.jump(by: .seconds(2))
        try await waitUntil("the end of the second request") { second.isDone }
        connection.close()
        try await group.shutdownGracefully()
    }

    @Test(arguments: [nil, 2] as [Int?])
    func `A connection on which nothing comes back is given up in time for the request that is in the greatest hurry`(
        _ limit: Int?
    ) async throws {
        let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
        let clock = ManualClock()
        let eventLoop = group.any()
        let clockOfReader = clock.leaseClock
        let checks = try await eventLoop.submit {
            let reader = ReplyReader(clock: clockOfReader, configuration: RedisConfiguration())
            reader.transport = Hole()
            let start = clockOfReader.now
            func exchange(_ silenceLimit: Duration?) -> PendingRequest {
                let deadline = start.advanced(by: .seconds(5))
                return PendingRequest([], deadline: deadline, sent: start, silenceLimit: silenceLimit)
            }
            reader.wasSent(exchange(nil))
            reader.wasSent(exchange(limit.map { .seconds($0) }))
            return (0..<11).map { _ in
                clock.jump(by: .seconds(1))
                _ = reader.checkReplies()
                return reader.failure != nil
            }
        }.get()
        // Else for as long as the request timeout after the deadline.
        #expect(checks.firstIndex(of: true) == (limit ?? 10) - 1)
        try await group.shutdownGracefully()
    }
}
