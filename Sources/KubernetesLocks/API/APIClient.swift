import DistributedLocks
import Logging
import NIOCore
import NIOHTTP1
import NetworkSupport
import Synchronization

/// Sends requests with the present credentials. Errors are `LockError` or `CancellationError`.
final class APIClient: Sendable {
    struct Reply: Sendable {
        /// `nil` if the object is missing, or another write came first.
        let body: JSON?
        let server: ServerClock
    }

    /// What is known of the server.
    struct Health: Sendable {
        var hasBeenConnected = false
        var isConnected = false
        /// Whether waiting does not solve the last failure to connect.
        var isHopeless = false
        var hasWarned = false
        var lastOutage: LeaseClock.Instant?
        var server: ServerClock?
        /// The last `Retry-After`.
        var throttle: (since: LeaseClock.Instant, time: Duration, error: LockError)?
    }

    let cluster: Cluster
    let platform: ClientPlatform
    let timers: Timers
    let credentials: CredentialCache
    let label: String
    private let pool: ConnectionPool
    private let state = Mutex(Health())

    init(_ cluster: Cluster, _ credentials: CredentialCache, on platform: ClientPlatform) {
        (self.cluster, self.credentials, self.platform, label) = (
            cluster, credentials, platform, cluster.configuration.label
        )
        timers = Timers(clock: platform.clock, executor: platform.executor)
        pool = ConnectionPool(cluster, on: platform, timers: timers)
    }

    var clock: LeaseClock { platform.clock }
    var health: Health { state.withLock { $0 } }
    /// The request timeout from now.
    var deadline: LeaseClock.Instant { clock.now.advanced(by: cluster.configuration.requestTimeout) }

    func close() {
        pool.close()
        timers.close()
    }

    /// Waits until the server accepts a connection.
    func connect(_ wait: ConnectionWait) async throws {
        let isFirst = !health.hasBeenConnected
        let (end, retries): (LeaseClock.Instant?, Bool) =
            switch wait {
            case .oneRound(let end): (end, false)
            case .usual(let end): (end, !isFirst)
            case .patient(let end): (end, true)
            case .unlimited: (isFirst ? clock.now.advanced(by: cluster.configuration.connectWait) : nil, true)
            }
        var backoff = Backoff(random: platform.random)
        while !health.isConnected {
            do {
                try await withConnection(credentials.credentials(), .normal, until: min(deadline, end ?? deadline)) {
                    _ in
                }
            } catch let error as LockError where error.isOutage && retries && !(isFirst && health.isHopeless) {
                let next = clock.now.advanced(by: backoff.next())
                if !state.withLock({ exchange(&$0.hasWarned, with: true) }) {
                    platform.logger.warning("waiting for the store: \(error)")
                }
                try await clock.sleep(until: min(next, end ?? next))
                if let end, end <= next { throw error }
            }
        }
    }

    /// When to retry after an error; `nil` if that is of no use. `start` is the time of the first attempt.
    func retryTime(
        after error: any Error,
        since start: LeaseClock.Instant,
        _ priority: ConnectionPool.Priority,
        _ backoff: inout Backoff
    )
        -> LeaseClock.Instant?
    {
        guard let error = error as? LockError, health.hasBeenConnected else { return nil }
        let now = clock.now
        if error.isOutage { return max(now, throttleEnd(priority) ?? now).advanced(by: backoff.next()) }
        // A server that is starting knows no Role yet.
        guard error.cause == .server(code: "403"), start.duration(to: now) < .seconds(1) else { return nil }
        return now.advanced(by: .milliseconds(500))
    }

    /// Sends a request that may be repeated, with retries within the request timeout.
    func read(_ request: APIRequest) async throws -> Reply {
        _ = try await credentials.credentials()
        let (start, deadline) = (clock.now, deadline)
        var backoff = Backoff(random: platform.random)
        while true {
            do { return try await send(request, until: deadline) } catch {
                guard let next = retryTime(after: error, since: start, request.priority, &backoff), next < deadline
                else { throw error }
                try await clock.sleep(until: next)
            }
        }
    }

    /// Sends a request once; again only with new credentials.
    func send(_ request: APIRequest, until limit: LeaseClock.Instant? = nil, onLine: HTTPConnection.LineReader? = nil)
        async throws -> Reply
    {
        guard !pool.isClosed else { throw LockError.closed(store: label) }
        if let end = throttleEnd(request.priority), clock.now < end, let error = health.throttle?.error { throw error }
        let body = try request.body?.text
        func send(_ credentials: Credentials) async throws -> Reply {
            let head = request.head(for: cluster, token: credentials.token, length: body?.utf8.count)
            return try await withConnection(credentials, request.priority, until: min(deadline, limit ?? deadline)) {
                connection in
                let sent = clock.now
                let response = try await connection.send(head, body: body, until: limit ?? deadline, onLine: onLine)
                return try reply(response, to: request, sent: sent)
            }
        }
        let first = try await credentials.credentials()
        do {
            return try await send(first)
        } catch let error as LockError where error.cause == .server(code: "401") {
            let second = try await credentials.credentials(replacing: first)
            guard second != first else { throw error }
            return try await send(second)
        }
    }

    /// A renewal must not wait past its lease.
    private func throttleEnd(_ priority: ConnectionPool.Priority) -> LeaseClock.Instant? {
        health.throttle.map { $0.since.advanced(by: priority == .urgent ? min($0.time, .seconds(1)) : $0.time) }
    }

    private func withConnection<Value>(
        _ credentials: Credentials,
        _ priority: ConnectionPool.Priority,
        until deadline: LeaseClock.Instant,
        _ body: (HTTPConnection) async throws -> Value
    ) async throws -> Value {
        var wasOpen = false
        do {
            return try await pool.withConnection(tls: credentials.tls, priority, until: deadline) { connection in
                state.withLock { ($0.isConnected, $0.hasBeenConnected) = (true, true) }
                wasOpen = true
                return try await body(connection)
            }
        } catch var failure as ConnectionFailure {
            guard !pool.isClosed else { throw LockError.closed(store: label) }
            state.withLock {
                ($0.isConnected, $0.isHopeless, $0.lastOutage) = (wasOpen, failure.kind != .passing, clock.now)
            }
            self.credentials.connectionFailed()
            // The usual advice names options that this URL does not have.
            if failure.kind == .unusable {
                failure.reason = failure.reason.prefix { $0 != ";" } + "; check the cluster's address and certificates"
            }
            throw failure.at("\(cluster.address)").lockError(store: label)
        } catch LockError.invalid(let reason) where !wasOpen && health.hasBeenConnected {
            // The files were read in the middle of a rotation.
            state.withLock { $0.isConnected = false }
            self.credentials.connectionFailed()
            throw LockError.unreachable(store: label, reason: reason)
        }
    }

    private func reply(_ response: HTTPConnection.Response, to request: APIRequest, sent: LeaseClock.Instant)
        throws(LockError) -> Reply
    {
        let (status, now, body) = (response.head.status.code, clock.now, JSON(parsing: response.body.readableBytesView))
        // The 404 of a gateway says nothing about a Lease.
        let isMissing = status == 404 && body?["details"]["kind"] == "leases"
        guard (200..<300).contains(status) || isMissing || status == 409 && request.body != nil else {
            throw refusal(response.head, body?["message"].string, request)
        }
        guard let date = response.head.headers.first(name: "Date").flatMap(UnixTime.init(httpDate:)),
            body != nil || request.verb == .watch
        else {
            throw .storeFailed(
                store: label,
                reason: "\(cluster.address) answers without JSON or a Date; is it an API server?"
            )
        }
        let server = ServerClock(date: date, sent: sent, received: now)
        if request.verb != .watch {
            state.withLock { ($0.server, $0.hasWarned) = (server, false) }
        }
        return Reply(body: status < 300 ? body : nil, server: server)
    }

    private func refusal(_ head: HTTPResponseHead, _ message: String?, _ request: APIRequest) -> LockError {
        let now = clock.now
        let error = request.error(
            status: head.status.code,
            message: excerpt(message ?? head.status.reasonPhrase),
            store: label
        )
        return state.withLock { state in
            if case .denied(_, let reason) = error, let outage = state.lastOutage,
                outage.duration(to: now) < .seconds(10)
            {
                // The server is probably starting.
                return .unreachable(store: label, reason: reason)
            }
            guard error.isOutage else { return error }
            if request.verb != .watch { state.lastOutage = now }
            if let seconds = head.headers.first(name: "Retry-After").flatMap({ UInt32($0) })
                ?? (head.status.code == 429 ? 1 : nil)
            {
                state.throttle = (now, .seconds(min(seconds, 60)), error)
            }
            return error
        }
    }
}

extension LockError {
    var isOutage: Bool { if case .unreachable = self { true } else { false } }
}
