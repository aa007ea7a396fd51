import DistributedLocks
import NetworkSupport
import TestSupport
import Testing

@testable import RedisLocks

@Suite struct PendingRequestTests {
    private struct InspectedRequest: ScriptRequest {
        let action: @Sendable () -> Void
        var script: Script { .note }

        func write(to call: inout ScriptCall) {}
        func read(_ reply: RESPValue) -> Int? { nil }

        func inspect(_ reply: RESPValue, sent: LeaseClock.Instant) {
            action()
        }
    }

    /// A waiter is noted while the reply is inspected. A task that saw the reply before that could leave first, and the
    /// waiter would stay for ever.
    @Test func `No task sees a reply before it has been inspected, and a late cancellation changes nothing`()
        async throws
    {
        let now = LeaseClock.continuous.now
        let order = Shared<[String]>([])
        let begin = Latch<PendingRequest>()
        let waiting = Task {
            guard let request = await begin.value(for: begin.enter()) else { return }
            let reply = try? await request.reply()
            order.withLock { $0.append("seen by the task: \(reply == .integer(7))") }
        }
        let itself = Latch<PendingRequest>()
        let call = InspectedRequest {
            guard let request = itself.current else { return }
            begin.open(request)
            // Long enough for the task to ask for the reply.
            let end = LeaseClock.continuous.now.advanced(by: .milliseconds(50))
            while LeaseClock.continuous.now < end {}
            waiting.cancel()
            request.fail(.overdue)
            order.withLock { $0.append("inspected") }
        }
        let request = PendingRequest(call: call, deadline: now.advanced(by: .seconds(60)), sent: now)
        itself.open(request)
        request.succeed(.integer(7))
        await waiting.value
        #expect(order.withLock { $0 } == ["inspected", "seen by the task: true"])
    }
}
