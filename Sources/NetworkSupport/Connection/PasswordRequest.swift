import DistributedLocks
import NIOCore

/// One call of a password closure, with its timeout. Lives on one event loop.
///
/// Nothing waits for a closure that ignores its cancellation; its result is dropped.
///
/// An open connection never logs in again. If the server closes it when a token expires, the store reconnects with a
/// new one. If a Redis URL has several hosts, one token is used for all of them, to check that they belong together.
final class PasswordRequest {
    typealias Outcome = Result<Password, ConnectionFailure>

    private let timers: Timers
    private var task: Task<Void, Never>?
    private var timeout: Timers.Ticket?
    private var completion: ((Outcome) -> Void)?

    /// Calls the closure. `completion` is called later, on the event loop, unless the request is cancelled.
    init(
        _ provider: PasswordProvider,
        on platform: ClientPlatform,
        timers: Timers,
        completion: @escaping (Outcome) -> Void
    ) {
        self.timers = timers
        self.completion = completion
        let executor = platform.executor
        let bound = NIOLoopBound(self, eventLoop: executor.eventLoop)
        // Detached: the closure may block, so it must not inherit the event loop.
        task = Task.detached {
            let outcome = await PasswordRequest.ask(provider)
            guard !Task.isCancelled else { return }
            executor.onLoop { bound.value.finish(outcome) }
        }
        timeout = timers.schedule(at: platform.clock.now.advanced(by: provider.timeout)) {
            let reason = "the password closure has not returned within \(provider.timeout.shortText)"
            executor.onLoop { bound.value.finish(.failure(ConnectionFailure(.passing, reason))) }
        }
    }

    func cancel() {
        completion = nil
        task.take()?.cancel()
        timers.cancel(timeout.take())
    }

    private func finish(_ outcome: Outcome) {
        let completion = completion
        cancel()
        completion?(outcome)
    }

    private static func ask(_ provider: PasswordProvider) async -> Outcome {
        let text: String
        do {
            text = try await provider.password()
        } catch {
            // The error's own text may have a token in it.
            return .failure(ConnectionFailure(.passing, "the password closure has thrown \(type(of: error))"))
        }
        do {
            return .success(try Password.provided(text))
        } catch {
            return .failure(ConnectionFailure(error))
        }
    }
}
