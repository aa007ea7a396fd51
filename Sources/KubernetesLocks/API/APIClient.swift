import DistributedLocks
import Logging
import NIOCore
import NIOHTTP1
import NetworkSupport
import Synchronization

/// Sends requests to the Kubernetes API server, with the current credentials, and tracks the server's health.
///
/// `send` never retries, since a write without a reply may have been stored. Each failure becomes an ``APIFailure``,
/// which tells the caller whether the request may have taken effect, and whether a retry can help.
final class APIClient: Sendable {
    struct Reply: Sendable {
        /// `nil` if the object is missing, or another write came first.
        let body: JSON?
        let server: ServerClock
    }

    let cluster: Cluster
    let platform: ClientPlatform
    let timers: Timers
    let credentials: CredentialCache
    let coding: BodyCoding
    let label: String
    private let pool: ConnectionPool
    private let state = Mutex(ServerHealth())

    init(_ cluster: Cluster, _ credentials: CredentialCache, on platform: ClientPlatform, coding: BodyCoding = .init())
    {
        self.cluster = cluster
        self.credentials = credentials
        self.platform = platform
        self.coding = coding
        label = cluster.configuration.label
        timers = Timers(clock: platform.clock, executor: platform.executor)
        pool = ConnectionPool(cluster, on: platform, timers: timers)
    }

    var clock: LeaseClock { platform.clock }
    var health: ServerHealth { state.withLock { $0 } }
    /// The end of a request timeout that begins at this moment.
    var deadline: LeaseClock.Instant { clock.now.advanced(by: cluster.configuration.requestTimeout) }

    func close() {
        pool.close()
        timers.close()
    }

    /// Logs why a caller keeps waiting, at most once a minute.
    func warnOfWait(_ failure: APIFailure) {
        guard state.withLock({ $0.mayWarn(at: clock.now) }) else { return }
        if failure.kind == .backlog {
            platform.logger.warning("requests queue up in this client; use fewer locks at a time, or longer leases")
        } else {
            platform.logger.warning("waiting for the store: \(failure.error)")
        }
    }

    /// Sends a request once. The wait in the pool, connecting and the reply each have the request timeout, unless there
    /// is a `limit`. With `onLine`, the reply is streamed.
    func send(_ request: APIRequest, until limit: LeaseClock.Instant? = nil, onLine: HTTPConnection.LineReader? = nil)
        async throws(APIFailure) -> Reply
    {
        guard !pool.isClosed else { throw APIFailure(.final, .closed(store: label)) }
        if let failure = health.throttling(request.priority, at: clock.now) { throw failure }
        let used = try await currentCredentials()
        let body = request.body.flatMap(coding.encode)
        let head = request.head(for: cluster, token: used.token, length: body?.utf8.count)
        var sent = clock.now
        let response = try await withConnection(used, request.priority, until: limit) { connection in
            sent = clock.now
            return try await connection.send(head, body: body, until: limit ?? deadline, onLine: onLine)
        }
        do throws(APIFailure) {
            return try reply(response, to: request, sent: sent)
        } catch {
            guard response.head.status == .unauthorized else { throw error }
            throw await replace(used, after: error)
        }
    }

    /// Makes one attempt to connect.
    func open(until limit: LeaseClock.Instant?) async throws(APIFailure) {
        try await withConnection(currentCredentials(), .normal, until: limit) { _ in }
    }

    private func currentCredentials() async throws(APIFailure) -> Credentials {
        do {
            return try await credentials.credentials()
        } catch {
            throw failure(of: error, wasOpen: false)
        }
    }

    /// Reloads the credentials after a 401, and records in the failure whether they have changed.
    private func replace(_ rejected: Credentials, after failure: APIFailure) async -> APIFailure {
        var failure = failure
        do {
            failure.hasNewCredentials = try await credentials.credentials(replacing: rejected) != rejected
        } catch {
            failure.error = error as? LockError ?? failure.error
        }
        return failure
    }

    private func withConnection<Value>(
        _ credentials: Credentials,
        _ priority: ConnectionPool.Priority,
        until limit: LeaseClock.Instant?,
        _ body: (HTTPConnection) async throws -> Value
    ) async throws(APIFailure) -> Value {
        let start = clock.now
        var wasOpen = false
        do {
            return try await pool.withConnection(tls: credentials.tls, priority, until: limit) { connection in
                state.withLock { $0.connected() }
                wasOpen = true
                return try await body(connection)
            }
        } catch is ConnectionPool.NoTurn where !pool.isClosed {
            throw health.missedTurn(since: start, store: label)
        } catch {
            throw failure(of: error, wasOpen: wasOpen)
        }
    }

    /// Classifies the error of a request without a reply. `wasOpen` says that it had a connection, and may have been
    /// sent.
    private func failure(of error: any Error, wasOpen: Bool) -> APIFailure {
        let cause: ConnectionFailure
        switch error {
        case _ where pool.isClosed:
            var failure = APIFailure(.final, .closed(store: label))
            failure.mayTakeEffect = wasOpen
            return failure
        case let failure as ConnectionFailure:
            cause = failure.at("\(cluster.address)")
        case LockError.invalid(let reason) where health.hasBeenConnected:
            // The configuration has worked before, so its files were probably read in the middle of a rotation.
            cause = ConnectionFailure(.passing, reason)
        case let error as LockError:
            return APIFailure(error.isOutage ? .outage : .final, error)
        default:
            return APIFailure(.final, RequestFailure.cancelled.lockError(store: label))
        }
        credentials.connectionFailed()
        return state.withLock { $0.connectionFailed(cause, wasOpen: wasOpen, store: label, at: clock.now) }
    }

    /// Interprets a response. A missing object and a conflict are replies without a body; other error statuses throw.
    private func reply(_ response: HTTPConnection.Response, to request: APIRequest, sent: LeaseClock.Instant)
        throws(APIFailure) -> Reply
    {
        let now = clock.now
        let status = response.head.status.code
        let body = coding.decode(response.body)
        let isSuccess = (200..<300).contains(status)
        // The 404 of a gateway says nothing about the object.
        let isMissing = status == 404 && body?["details"]["kind"].string == request.resource
        let isConflict = status == 409 && request.body != nil
        guard isSuccess || isMissing || isConflict else {
            let refusal = APIRefusal(response.head, body: body)
            throw state.withLock { $0.refused(request, refusal, store: label, at: now) }
        }
        guard let date = response.head.headers.first(name: "Date").flatMap(UnixTime.init(httpDate:)),
            body != nil || request.verb == .watch
        else {
            let reason = "\(cluster.address) answers without JSON or a Date; is it an API server?"
            var failure = APIFailure(.final, .storeFailed(store: label, reason: reason))
            failure.mayTakeEffect = true
            throw failure
        }
        if request.verb != .watch { state.withLock { $0.answered(request.verb, sent: sent, at: now) } }
        return Reply(body: isSuccess ? body : nil, server: ServerClock(date: date, sent: sent, received: now))
    }
}
