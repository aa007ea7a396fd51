import DistributedLocks
import NetworkSupport

// For callers that change no Lease; `WriterMachine` retries those that do. Errors are `LockError` or
// `CancellationError`.
extension APIClient {
    /// Sends a request that may be repeated, with retries within the request timeout.
    func read(_ request: APIRequest) async throws -> Reply {
        // A plugin may take longer than a request.
        _ = try await credentials.credentials()
        let deadline = deadline
        var retries = RetryPolicy(isPatient: false, random: platform.random)
        var refusal: APIFailure?
        while true {
            do throws(APIFailure) {
                return try await send(request, until: deadline)
            } catch {
                // The last attempt may have had too little time. The one before it says more.
                guard clock.now < deadline else { throw (refusal ?? error).thrown }
                guard let next = retries.retryTime(after: error, at: clock.now), next < deadline else {
                    throw error.thrown
                }
                refusal = error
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
                let note = "gave up after connect-wait=\(connectWait.writtenText)"
                throw LockError.unreachable(store: label, reason: "\(reason); \(note)")
            }
        }
    }

    private func connect(until end: LeaseClock.Instant?, retries: Bool) async throws {
        var backoff = Backoff(random: platform.random)
        var refusal: APIFailure?
        while !health.isConnected {
            do throws(APIFailure) {
                try await open(until: end)
            } catch {
                guard retries, error.kind != .final else { throw error.thrown }
                if let end, end <= clock.now { throw (refusal ?? error).thrown }
                refusal = error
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
