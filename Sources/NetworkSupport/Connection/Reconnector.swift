package import DistributedLocks
import NIOCore

/// The driver of a protocol, as a ``Reconnector`` sees it. All methods are called on the event loop.
package protocol ConnectionOwner: AnyObject {
    /// The receiver of the bytes of a connection that is about to be opened.
    func receiver(of link: Int) -> TransportReceiver

    /// A connection is open: greet the server, and call ``Reconnector/greeted(_:)`` or ``Reconnector/failed(_:_:)``.
    ///
    /// `credentials` replace those of the configuration: their password closure has been asked.
    func greet(_ link: Int, on transport: any Transport, at endpoint: Endpoint, as credentials: ServerCredentials?)

    /// A connection for which there is a receiver is closed, and the owner has not said so itself: it could not be
    /// opened, or another one is used or greeted, or none is needed.
    func dropped(_ link: Int)

    /// A connection has ended before its greeting. Returns the reason, with what the server has said unasked.
    func explain(_ end: ConnectionFailure, of link: Int) -> ConnectionFailure

    /// All names are being looked up, and all addresses tried.
    func roundBegan()

    /// Every address has failed.
    ///
    /// - Returns: What the failures mean together; `nil` if the last one says enough.
    func roundFailed() -> LockError?

    /// The pause after a failed round; `nil` for the default backoff.
    func pause(after failure: ConnectionFailure) -> Duration?
}

extension ConnectionOwner {
    /// The reason as it is.
    package func explain(_ end: ConnectionFailure, of link: Int) -> ConnectionFailure { end }

    /// Does nothing.
    package func roundBegan() {}

    /// Nothing more than the last failure says.
    package func roundFailed() -> LockError? { nil }

    /// The default backoff.
    package func pause(after failure: ConnectionFailure) -> Duration? { nil }
}

/// Keeps one connection to one of several servers: does what a ``ConnectionPlan`` wants, and reports failures to the
/// requests that wait at a ``ConnectionGate``. Lives on one event loop.
package final class Reconnector<Connection: Sendable> {
    private struct Link {
        let endpoint: Endpoint
        let receiver: TransportReceiver
        var transport: (any Transport)?
        /// Whether the owner has greeted the server, and so reports the end itself.
        var isOwned = false
        var passwordRequest: PasswordRequest?
    }

    private var plan: ConnectionPlan
    /// Where requests wait for a connection.
    package let gate: ConnectionGate<Connection>
    private var links: [Int: Link] = [:]
    private var logins: [Endpoint: LoginBackoff] = [:]
    /// Whether an address that gets a quick retry has denied access since the last failed round.
    private var hasQuickRetry = false
    private let longestLoginPause: Duration
    private let passwords: () -> [String?]
    private let credentials: ServerCredentials?
    private let platform: ClientPlatform
    private let timers: Timers
    private let words: NetworkErrorText
    private let timer: WakeTimer
    /// The driver; to be set before ``start()``.
    package weak var owner: (any ConnectionOwner)?
    /// Whether another connection of the store has logged in with these credentials.
    package var followsLogin = false

    /// Makes a reconnector that does nothing yet, and its gate.
    ///
    /// - Parameters:
    ///   - configuration: The timeouts of connecting, and the texts for users.
    ///   - names: The servers, in the order in which they are to be tried.
    ///   - platform: What the client runs on.
    ///   - timers: Call their actions, on the event loop or elsewhere.
    ///   - onDenied: Called when no server accepts the client.
    package init<Configuration: ServerConfiguration>(
        _ configuration: Configuration,
        names: [ServerName],
        on platform: ClientPlatform,
        timers: Timers,
        onDenied: @escaping @Sendable (LockError) -> Void
    ) {
        let terms = ConnectionTerms(timeout: configuration.attemptTimeout, greetsOneByOne: Configuration.greetsOneByOne)
        plan = ConnectionPlan(names: names, terms: terms, random: platform.random)
        longestLoginPause = Configuration.longestLoginPause
        passwords = { configuration.currentPasswords }
        credentials = configuration.credentials
        self.platform = platform
        self.timers = timers
        gate = ConnectionGate(
            configuration,
            clock: platform.clock,
            timers: timers,
            logger: platform.logger,
            slowLookup: { [lookups = platform.lookups] in lookups.failure(of: names) },
            onDenied: onDenied
        )
        words = NetworkErrorText(tlsScheme: Configuration.tlsScheme)
        timer = WakeTimer(timers: timers, eventLoop: platform.executor.eventLoop)
    }

    private var clock: LeaseClock { platform.clock }

    /// The longest pause between rounds.
    package var longestPause: Duration? {
        get { plan.longestPause }
        set { plan.longestPause = newValue }
    }

    /// Begins to connect, and goes on whenever the connection has ended, until ``stop()``.
    package func start() { perform(plan.start(at: clock.now)) }

    /// The names stand for other servers now: the present pause, or the next one, is left out.
    package func hurry() { perform(plan.hurry(at: clock.now)) }

    /// Closes the connection, until the next ``start()``.
    package func rest() { perform(plan.rest()) }

    /// Closes all connections, and does not connect again.
    package func stop() {
        perform(plan.stop())
        timer.stop()
    }

    /// The server has said something, and is about to accept or refuse the client.
    package func heard(_ link: Int) { plan.heard(link) }

    /// The server has accepted the client.
    package func greeted(_ link: Int) { perform(plan.greeted(link, at: clock.now)) }

    /// The connection works: a request has been answered.
    package func served() {
        if !logins.isEmpty { logins = [:] }
        plan.served()
        gate.served()
    }

    /// An attempt has failed, or the connection has ended; it is closed.
    package func failed(_ link: Int, _ failure: ConnectionFailure) {
        let former = close(link)
        if failure.kind == .denied, let endpoint = former?.endpoint {
            // A name can keep changing its addresses.
            if logins.count > 64 { logins = [:] }
            logins[endpoint, default: LoginBackoff(longestPause: longestLoginPause)].denied(failure, at: clock.now)
            noteDenial(at: endpoint)
        }
        if former?.isOwned == false { owner?.dropped(link) }
        perform(plan.failed(link, failure, at: clock.now))
    }

    /// A connection is closed, and another one to the same server opened at once.
    package func again(_ link: Int) {
        close(link)
        perform(plan.again(link, at: clock.now))
    }

    private func perform(_ effects: [ConnectionPlan.Effect]) {
        if effects.contains(where: { if case .resolve = $0 { true } else { false } }) {
            owner?.roundBegan()
            gate.roundBegan()
        }
        for effect in effects { perform(effect) }
        reschedule()
    }

    private func perform(_ effect: ConnectionPlan.Effect) {
        switch effect {
        case .resolve(let name, let round): resolve(name, round)
        case .open(let attempt, let endpoint): open(endpoint, attempt)
        case .greet(let attempt): greet(attempt)
        case .drop(let attempt): drop(attempt)
        case .attemptFailed(let failure): gate.attemptFailed(failure)
        case .roundFailed(let failure, let isHopeless):
            let error = owner?.roundFailed()
            if let pause = failure.retryAfter ?? owner?.pause(after: failure) {
                plan.pause(until: clock.now.advanced(by: pause))
            }
            if failure.kind == .passing, let pause = failure.retryAfter, pause < .seconds(1) {
                return gate.willBeRetried(after: failure)
            }
            let isRetried = exchange(&hasQuickRetry, with: false)
            if error == nil, failure.kind == .denied, isRetried, mayHaveStaleToken {
                return gate.willBeRetried(after: failure)
            }
            gate.roundFailed(
                error ?? failure.lockError(store: gate.store),
                isHopeless: isHopeless && error == nil,
                isFull: failure.isFull
            )
        }
    }

    /// Whether the password comes from a closure that has worked before. It may have returned a cached token.
    private var mayHaveStaleToken: Bool {
        credentials?.secret.provider != nil && (followsLogin || gate.hasBeenConnected)
    }

    private func noteDenial(at endpoint: Endpoint) {
        if logins[endpoint]?.retriesQuickly == true { hasQuickRetry = true }
    }

    private func resolve(_ name: ServerName, _ round: Int) {
        // The resolver answers on the event loop, which must still run then.
        platform.tasks.begin()
        platform.dialer.resolve(name).assumeIsolated().whenComplete { [weak self, tasks = platform.tasks] result in
            tasks.end()
            guard let self else { return }
            let result = result.mapError { ConnectionFailure($0, self.words) }
            perform(plan.resolved(name, in: round, result, at: clock.now))
        }
    }

    private func open(_ endpoint: Endpoint, _ attempt: Int) {
        if let denial = logins[endpoint]?.denial(at: clock.now, passwords: passwords()) {
            noteDenial(at: endpoint)
            return failed(attempt, denial)
        }
        guard let receiver = owner?.receiver(of: attempt) else { return }
        links[attempt] = Link(endpoint: endpoint, receiver: receiver)
        let watched = TransportReceiver(onBytes: receiver.onBytes) { [weak self] failure in
            self?.ended(attempt, failure)
        }
        platform.dialer.open(endpoint, watched).assumeIsolated().whenComplete { [weak self] result in
            guard let self, links[attempt] != nil else {
                // The attempt has been dropped meanwhile.
                if case .success(let transport) = result { transport.close() }
                return
            }
            switch result {
            case .success(let transport):
                links[attempt]?.transport = transport
                perform(plan.opened(attempt, at: clock.now))
            case .failure(let error): failed(attempt, ConnectionFailure(error, words))
            }
        }
    }

    private func greet(_ attempt: Int) {
        guard let provider = credentials?.secret.provider else { return greet(attempt, as: credentials) }
        guard links[attempt] != nil else { return }
        // The server has not been greeted, so its silence does not count yet.
        plan.heard(attempt)
        links[attempt]?.passwordRequest = PasswordRequest(provider, on: platform, timers: timers) { [weak self] in
            self?.passwordArrived($0, for: attempt)
        }
        notePasswordRequests()
    }

    private func notePasswordRequests() {
        gate.setAwaitsPassword(links.values.contains { $0.passwordRequest != nil })
    }

    private func passwordArrived(_ outcome: PasswordRequest.Outcome, for attempt: Int) {
        links[attempt]?.passwordRequest = nil
        notePasswordRequests()
        switch outcome {
        case .success(let password):
            plan.greetingResumed(attempt, at: clock.now)
            reschedule()
            greet(attempt, as: ServerCredentials(user: credentials?.user, secret: password))
        case .failure(let failure): failed(attempt, failure)
        }
    }

    private func greet(_ attempt: Int, as credentials: ServerCredentials?) {
        guard let link = links[attempt], let transport = link.transport else { return }
        links[attempt]?.isOwned = true
        owner?.greet(attempt, on: transport, at: link.endpoint, as: credentials)
    }

    private func drop(_ attempt: Int) {
        guard close(attempt) != nil else { return }
        owner?.dropped(attempt)
    }

    @discardableResult
    private func close(_ attempt: Int) -> Link? {
        let link = links.removeValue(forKey: attempt)
        if let request = link?.passwordRequest {
            request.cancel()
            notePasswordRequests()
        }
        link?.transport?.close()
        return link
    }

    private func ended(_ attempt: Int, _ failure: ConnectionFailure) {
        guard let link = links[attempt] else { return }
        if link.isOwned { return link.receiver.onEnd(failure) }
        failed(attempt, owner?.explain(failure, of: attempt) ?? failure)
    }

    private func reschedule() {
        timer.set(at: plan.nextWake) { self.woken() }
    }

    private func woken() {
        let now = clock.now
        if let wanted = plan.nextWake, wanted <= now { return perform(plan.clockReached(now)) }
        reschedule()
    }
}
