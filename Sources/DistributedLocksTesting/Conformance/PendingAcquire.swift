import DistributedLocks

/// One call of `LockStore.acquire(_:)` in a task of its own.
final class PendingAcquire: Sendable {
    let request: LockRequest
    let client: any LockStore
    private let task: Task<Result<Acquisition, any Error>, Never>
    private let answer = Latch<Result<Acquisition, any Error>>()

    /// Sends the request; calls `onEnd` in the task as soon as the store has answered.
    init(
        _ request: LockRequest,
        on client: any LockStore,
        onEnd: @escaping @Sendable (Result<Acquisition, any Error>) -> Void = { _ in }
    ) {
        self.request = request
        self.client = client
        task = Task { [answer] in
            let result: Result<Acquisition, any Error>
            do { result = .success(try await client.acquire(request)) } catch { result = .failure(error) }
            answer.open(result)
            onEnd(result)
            return result
        }
    }

    var claim: LockClaim { request.claim }

    /// The result; `nil` as long as the request waits.
    var result: Result<Acquisition, any Error>? { answer.current }

    /// Waits until the request has ended.
    func end() async -> Result<Acquisition, any Error> { await task.value }

    func cancel() { task.cancel() }
}

extension Result where Success == Acquisition, Failure == any Error {
    /// The grant, if there is one.
    var grant: Grant? {
        if case .success(.granted(let grant)) = self { grant } else { nil }
    }

    var contention: Contention? {
        if case .success(.unavailable(let contention)) = self { contention } else { nil }
    }

    var isCancellation: Bool {
        if case .failure(let error) = self { error is CancellationError } else { false }
    }

    var isClosed: Bool {
        if case .failure(LockError.closed) = self { true } else { false }
    }

    /// The result in words.
    var summary: String {
        switch self {
        case .success(.granted(let grant)): "a grant with token \(grant.token)"
        case .success(.unavailable(let contention)): "the answer \"unavailable\" (\(contention))"
        case .failure(let error): "the error \(error)"
        }
    }
}
