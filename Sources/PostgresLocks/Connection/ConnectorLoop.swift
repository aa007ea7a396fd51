import DistributedLocks
import Logging
import NIOCore
import NetworkSupport

/// Logs in to the servers that a `Reconnector` finds. Lives on one event loop.
final class ConnectorLoop<Ready: Sendable>: ConnectionOwner {
    private struct Link {
        let connection: PostgresConnection
        let endpoint: Endpoint
        /// Ends a login and preparation that take too long; `nil` once the connection is in use.
        var timeout: Timers.Ticket?
    }

    let reconnector: Reconnector<Ready>
    private let configuration: PostgresConfiguration
    private let platform: ClientPlatform
    private let timers: Timers
    private let handlers: Connector<Ready>.Handlers
    private var links: [Int: Link] = [:]
    /// Why the first choice of `sslmode=prefer` or `allow` has failed in this round.
    private var fallbacks: [Endpoint: ConnectionFailure] = [:]
    /// The server of the last connection, if it has stalled. The others get a head start.
    private var stalled: ServerName?
    private var hasWarnedOfPlainText = false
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

    func park() {
        reconnector.gate.pause()
        for link in links.keys { dropped(link) }
        reconnector.rest()
        // No request is on its way, so the server has none to refuse.
        epoch -= 1
    }

    func roundBegan() { fallbacks = [:] }

    func pause(after failure: ConnectionFailure) -> Duration? {
        // Holders reconnect first.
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
        guard endpoint.name == stalled else { return connection.start() }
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

    private func prepare(_ number: Int) {
        guard let link = links[number] else { return }
        let handle = ConnectionHandle(link.connection, to: link.endpoint.name, on: eventLoop)
        let bound = NIOLoopBound(self, eventLoop: eventLoop)
        platform.tasks.start { [handlers, epoch, executor = platform.executor] in
            do throws(ConnectionFailure) {
                let ready = try await handlers.prepare(handle, epoch)
                executor.onLoop { bound.value.accept(number, ready) }
            } catch {
                executor.onLoop { handle.bound.value.end(error) }
            }
        }
    }

    private func accept(_ number: Int, _ ready: Ready) {
        guard let timeout = links[number]?.timeout.take() else { return }
        timers.cancel(timeout)
        epoch += 1
        stalled = nil
        if let link = links[number] { warnOfPlainText(link) }
        reconnector.greeted(number)
        links[number]?.connection.onServed = { [weak reconnector] in reconnector?.served() }
        let isReconnect = reconnector.gate.hasBeenConnected
        if reconnector.gate.connected(ready), isReconnect { handlers.onReconnect() }
    }

    private func warnOfPlainText(_ link: Link) {
        guard let first = fallbacks[link.endpoint], first.kind == .unusable, !link.connection.usesTLS,
            !exchange(&hasWarnedOfPlainText, with: true)
        else { return }
        platform.logger.warning("connected to \(link.endpoint) without TLS, as sslmode=prefer allows: \(first.reason)")
    }

    private func ended(_ number: Int, _ cause: ConnectionFailure) {
        guard let link = links.removeValue(forKey: number) else { return }
        timers.cancel(link.timeout)
        var failure = cause.at("\(link.endpoint)")
        let (usesTLS, mode) = (link.connection.usesTLS, configuration.sslMode)
        if link.timeout == nil {
            if link.connection.hasStalled { stalled = link.endpoint.name }
            reconnector.gate.lost(failure)
        } else if let first = fallbacks[link.endpoint] {
            if first.reason != failure.reason { failure.reason = "\(first.reason); then: \(failure.reason)" }
        } else if link.connection.isKindRefused, mode == (usesTLS ? .prefer : .allow) {
            fallbacks[link.endpoint] = failure
            return reconnector.again(number)
        }
        reconnector.failed(number, failure)
    }
}
