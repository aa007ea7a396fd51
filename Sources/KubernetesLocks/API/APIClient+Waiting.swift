import DistributedLocks
import NetworkSupport

// Requests with retries, for callers that change no Lease: reads, and the wait for a connection. Changes must not be
// retried here, since a write without a reply may have been stored; `WriterMachine` handles those. Errors are
// `LockError` or `CancellationError`.
extension APIClient {
    /// Sends an idempotent request, with retries within the request timeout.
    func read(_ request: APIRequest) async throws -> Reply {
        // A credential plugin may take longer than a request, so it runs before the timeout begins.
        _ = try await credentials.credentials()
        let deadline = deadline
        var retries = RetryPolicy(isPatient: false, random: platform.random)
        var lastFailure: APIFailure?
        while true {
            do throws(APIFailure) {
                return try await send(request, until: deadline)
            } catch {
                // The deadline may have cut the last attempt short, so the error of the one before says more.
                guard clock.now < deadline else { throw (lastFailure ?? error).thrown }
                guard let next = retries.retryTime(after: error, at: clock.now), next < deadline else {
                    throw error.thrown
                }
                lastFailure = error
                try await pause(until: next)
            }
        }
    }

    /// Waits until the server accepts a connection.
    func connect(_ wait: ConnectionWait) async throws {
        let connectWait = cluster.configuration.connectWait
        let isFirst = !health.hasBeenConnected
        switch wait {
        case .oneRound(let end): try await connect(until: end, retries: false)
        case .usual(let end): try await connect(until: end, retries: !isFirst)
        case .patient(let end): try await connect(until: end, retries: true)
        case .unlimited where !isFirst: try await connect(until: nil, retries: true)
        case .unlimited:
            let end = clock.now.advanced(by: connectWait)
            do {
                try await connect(until: end, retries: true)
            } catch LockError.unreachable(_, let reason) where end <= clock.now {
                let limit = "gave up after connect-wait=\(connectWait.writtenText)"
                throw LockError.unreachable(store: label, reason: "\(reason); \(limit)")
            }
        }
    }

    private func connect(until end: LeaseClock.Instant?, retries: Bool) async throws {
        var backoff = Backoff(random: platform.random)
        var lastFailure: APIFailure?
        while !health.isConnected {
            do throws(APIFailure) {
                try await open(until: end)
            } catch {
                guard retries, error.kind != .final else { throw error.thrown }
                if let end, end <= clock.now { throw (lastFailure ?? error).thrown }
                lastFailure = error
                warnOfWait(error)
                let next = clock.now.advanced(by: backoff.next())
                try await pause(until: min(next, end ?? next))
                if let end, end <= next { throw error.thrown }
            }
        }
    }

    private func pause(until end: LeaseClock.Instant) async throws {
        let isOpen = await platform.tasks.pause(for: clock.now.duration(to: end), on: clock)
        try Task.checkCancellation()
        guard isOpen else { throw LockError.closed(store: label) }
    }
}
