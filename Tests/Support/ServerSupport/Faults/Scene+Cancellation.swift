import DistributedLocks
import TestSupport
import Testing

/// A moment at which a request is under way: before the server has seen it, or after.
enum RequestMoment: CaseIterable, Sendable {
    case onTheWayThere
    case onTheWayBack

    /// What a proxy does to keep a request at this moment.
    func hold<Wire>() -> ProxyRule<Wire>.Action { self == .onTheWayThere ? .holdRequest : .holdReply }
}

extension Scene {
    /// Holds a request of the body back, and cancels the body. Returns how it ended, before it could have an answer.
    func cancel<Value: Sendable>(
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

    /// The same with the next request of a kind.
    func cancel<Value: Sendable>(
        _ moment: RequestMoment,
        at kind: RequestKind,
        during body: @escaping @Sendable () async throws -> Value
    ) async throws -> Result<Value, any Error> {
        try await cancel(moment, Target.requests(kind), during: body)
    }

    /// A release goes on although its task is cancelled while its request is under way.
    func expectReleaseDespiteCancellation(_ moment: RequestMoment) async throws {
        let lease = try await lock.acquire()
        let rule = proxy.when(moment.hold(), Target.requests(.release))
        let task = Task { await lease.release() }
        try await rule.happened()
        task.cancel()
        rule.letGo()
        #expect(await task.value == .released)
        try await expectHealthy(after: lease.fencingToken)
    }

    /// A task that is cancelled from the start sends nothing.
    func expectNoRequest<Value: Sendable>(ofCancelled body: @escaping @Sendable () async throws -> Value) async {
        let task = Task {
            withUnsafeCurrentTask { $0?.cancel() }
            return try await body()
        }
        await task.result.expectCancelled()
        #expect(proxy.requests.isEmpty)
    }
}
