import DistributedLocks
import Logging
import NIOCore
import NetworkSupport

/// The PostgreSQL side of connecting: logs in on each transport that a `Reconnector` opens, and runs the handshake.
///
/// The `Reconnector` chooses the addresses and the times of attempts, and may try several servers at once. An attempt
/// is used only if its login and handshake succeed within the connect timeout. With `sslmode=prefer` or `allow`, an
/// attempt that is refused with TLS is repeated once without it, or the reverse. Use this class only on its event loop.
final class ConnectorLoop<Ready: Sendable>: ConnectionOwner {
    /// One connection or attempt. The `Reconnector` names each by an integer ID.
    private struct Link {
        let connection: PostgresConnection
        let endpoint: Endpoint
        /// Ends a login and handshake that take too long; `nil` once the connection is in use.
        var timeout: Timers.Ticket?
    }

    let reconnector: Reconnector<Ready>
    private let configuration: PostgresConfiguration
    private let platform: ClientPlatform
    private let timers: Timers
    private let handlers: Connector<Ready>.Handlers
    private var links: [Int: Link] = [:]
    /// The endpoints that have refused the first choice of `sslmode=prefer` or `allow` in this round of attempts, and
    /// why.
    private var fallbacks: [Endpoint: ConnectionFailure] = [:]
    /// The server of the last connection, if it answered but completed no request. The other servers get a head start.
    private var stalledServer: ServerName?
    private var hasWarnedOfPlainText = false
    /// The number of connections that were used so far. By it the server refuses late requests of earlier connections.
    private var epoch = 0

    private var eventLoop: any EventLoop { platform.executor.eventLoop }

    init(
        _ configuration: PostgresConfiguration,
        _ platform: ClientPlatform,
        _ timers: Timers,
        _ handlers: Connector<Ready>.Handlers
    ) {
        (self.configuration, self.platform, self.timers, self.handlers) = (configuration, platform, timers, handlers)
        let names = configuration.serverNames
        reconnector = Reconnector(
            configuration,
            names: names,
            on: platform,
            timers: timers,
            onDenied: handlers.onDenied
        )
        reconnector.owner = self
    }

    func stop() {
        for link in links.keys { dropped(link) }
        reconnector.stop()
    }

    /// Closes the idle connection, and does not reconnect until the reconnector is started again.
    func park() {
        reconnector.gate.pause()
        for link in links.keys { dropped(link) }
        reconnector.rest()
        // No request is in flight, so the server has none to refuse, and the next connection can reuse the epoch.
        epoch -= 1
    }

    func roundBegan() { fallbacks = [:] }

    /// The pause after all servers have failed; `nil` for the default backoff.
    ///
    /// A client that holds locks retries quickly. Other clients back off from a server that is full or may be denying
    /// the login, so that holders reconnect first.
    func pause(after failure: ConnectionFailure) -> Duration? {
        guard !handlers.isUrgent() else {
            return failure.kind == .passing && !failure.mayBeDenial
                ? platform.random.jitter(upTo: .milliseconds(400)) : nil
        }
        return failure.isFull || failure.mayBeDenial ? .seconds(1) + platform.random.jitter(upTo: .seconds(2)) : nil
    }

    func receiver(of link: Int) -> TransportReceiver {
        TransportReceiver(
            onBytes: { [weak self] in self?.links[link]?.connection.received($0) },
            onEnd: { [weak self] in self?.links[link]?.connection.end($0) }
        )
    }

    /// Starts the TLS negotiation and the login on a transport that has just been opened.
    func greet(_ link: Int, on transport: any Transport, at endpoint: Endpoint, as credentials: ServerCredentials?) {
        var configuration = configuration
        configuration.credentials = credentials
        let login = Login(configuration, isLocal: endpoint.name.isLocal, nonce: "\(OwnerID(from: platform.random))") {
            [configuration] () throws(LockError) in try configuration.password(for: endpoint.name)
        }
        let connection = PostgresConnection(on: transport, encryption(for: endpoint), login)
        connection.onLogin = { [weak self] in self?.prepare(link) }
        connection.onEnd = { [weak self] in self?.ended(link, $0) }
        connection.onNotification = handlers.onNotification
        let (bound, limit) = (NIOLoopBound(connection, eventLoop: eventLoop), configuration.connectTimeout)
        let timeout = timers.schedule(at: platform.clock.now.advanced(by: limit)) {
            bound.eventLoop.execute { bound.value.end(.init(.passing, "no answer within \(limit.shortText)")) }
        }
        links[link] = Link(connection: connection, endpoint: endpoint, timeout: timeout)
        guard endpoint.name == stalledServer else { return connection.start() }
        timers.schedule(at: platform.clock.now.advanced(by: min(.seconds(1), limit / 2))) {
            bound.eventLoop.execute { bound.value.start() }
        }
    }

    func dropped(_ link: Int) {
        guard let link = links.removeValue(forKey: link) else { return }
        timers.cancel(link.timeout)
        link.connection.end(ConnectionFailure(.passing, "the connection was closed"))
    }

    private func encryption(for endpoint: Endpoint) -> PostgresConnection.Encryption {
        guard case .host = endpoint.name else { return .none }
        return switch (configuration.sslMode, isFallback: fallbacks[endpoint] != nil) {
        case (.disable, _), (.allow, false), (.prefer, true): .none
        case (.allow, true), (.prefer, false): .optional
        case (.require, _), (.verifyCA, _), (.verifyFull, _): .required
        }
    }

    /// Runs the handshake of a link that has logged in.
    private func prepare(_ id: Int) {
        guard let link = links[id] else { return }
        let handle = ConnectionHandle(link.connection, to: link.endpoint.name, on: eventLoop)
        let bound = NIOLoopBound(self, eventLoop: eventLoop)
        platform.tasks.start { [handlers, epoch, executor = platform.executor] in
            do throws(ConnectionFailure) {
                let ready = try await handlers.prepare(handle, epoch)
                executor.onLoop { bound.value.accept(id, ready) }
            } catch {
                executor.onLoop { handle.bound.value.end(error) }
            }
        }
    }

    /// Puts a link into use after its handshake, unless it has ended meanwhile.
    private func accept(_ id: Int, _ ready: Ready) {
        guard let timeout = links[id]?.timeout.take() else { return }
        timers.cancel(timeout)
        epoch += 1
        stalledServer = nil
        if let link = links[id] { warnOfPlainText(link) }
        reconnector.greeted(id)
        links[id]?.connection.onServed = { [weak reconnector] in reconnector?.served() }
        let isReconnect = reconnector.gate.hasBeenConnected
        if reconnector.gate.connected(ready), isReconnect { handlers.onReconnect() }
    }

    /// Warns once if `sslmode=prefer` has fallen back to plain text because TLS has failed.
    private func warnOfPlainText(_ link: Link) {
        guard let first = fallbacks[link.endpoint], first.kind == .unusable, !link.connection.usesTLS,
            !exchange(&hasWarnedOfPlainText, with: true)
        else { return }
        platform.logger.warning("connected to \(link.endpoint) without TLS, as sslmode=prefer allows: \(first.reason)")
    }

    /// Handles the end of a link: reports a lost connection or a failed attempt, or retries with the other choice of
    /// TLS.
    private func ended(_ id: Int, _ cause: ConnectionFailure) {
        guard let link = links.removeValue(forKey: id) else { return }
        timers.cancel(link.timeout)
        var failure = cause.at("\(link.endpoint)")
        let (usesTLS, mode) = (link.connection.usesTLS, configuration.sslMode)
        if link.timeout == nil {
            if link.connection.hasStalled { stalledServer = link.endpoint.name }
            reconnector.gate.lost(failure)
        } else if let first = fallbacks[link.endpoint] {
            if first.reason != failure.reason { failure.reason = "\(first.reason); then: \(failure.reason)" }
        } else if link.connection.isTLSChoiceRefused, mode == (usesTLS ? .prefer : .allow) {
            fallbacks[link.endpoint] = failure
            return reconnector.again(id)
        }
        reconnector.failed(id, failure)
    }
}
