import DistributedLocks
import TestSupport
import Testing

/// A moment at which a request is under way: before the server has seen it, or after.
package enum RequestMoment: CaseIterable, Sendable {
    case onTheWayThere
    case onTheWayBack

    /// What a proxy does to keep a request at this moment.
    package func hold<Wire>() -> ProxyRule<Wire>.Action { self == .onTheWayThere ? .holdRequest : .holdReply }
}

extension ServerScene {
    /// Holds a request of the body back, and cancels the body. Returns how it ended, before it could have an answer.
    package func cancel<Value: Sendable>(
        _ moment: RequestMoment,
        _ matches: @escaping Match,
        during body: @escaping @Sendable () async throws -> Value
    ) async throws -> Result<Value, any Error> {
        let rule = proxy.when(moment.hold(), matches)
        let task = Task { try await body() }
        try await rule.happened()
        task.cancel()
        defer { rule.letGo() }
        return await task.result
    }

    /// A release goes on although its task is cancelled while its request is under way.
    package func expectReleaseDespiteCancellation(_ moment: RequestMoment, _ matches: @escaping Match) async throws {
        let lease = try await lock.acquire()
        let rule = proxy.when(moment.hold(), matches)
        let task = Task { await lease.release() }
        try await rule.happened()
        task.cancel()
        rule.letGo()
        #expect(await task.value == .released)
        try await expectHealthy(after: lease.fencingToken)
    }

    /// A task that is cancelled from the start sends nothing.
    package func expectNoRequest<Value: Sendable>(ofCancelled body: @escaping @Sendable () async throws -> Value) async
    {
        let task = Task {
            withUnsafeCurrentTask { $0?.cancel() }
            return try await body()
        }
        await task.result.expectCancelled()
        #expect(proxy.requests.isEmpty)
    }
}
