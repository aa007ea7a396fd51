package import DistributedLocks
import NIOCore

/// Opens one connection by one ``ConnectionRace``, for a protocol that has no handshake of its own. The first address
/// whose connection is open, TLS included, wins. An opener lives on one event loop.
///
/// ``ConnectionPlan`` is a state machine without I/O, which decides when to try which address. This class carries out
/// its effects, and reports the results back. Only the winner's bytes reach the receiver; other connections are closed.
package final class ConnectionOpener {
    /// The winner of the race.
    package struct Opened {
        package let transport: any Transport
        package let endpoint: Endpoint
    }

    private var plan: ConnectionPlan
    /// The attempts that have neither failed nor been dropped.
    private var attempts: Set<Int> = []
    private var onResult: ((Result<Opened, ConnectionFailure>) -> Void)?
    private let receiver: TransportReceiver
    private let platform: ClientPlatform
    private let words: NetworkErrorText
    private let timer: WakeTimer

    /// Makes an opener that does nothing yet.
    ///
    /// - Parameters:
    ///   - name: The server. Its addresses are tried in random order, which spreads the load.
    ///   - timeout: For the lookup, and for each address.
    ///   - tlsScheme: The URL scheme with TLS, for error messages.
    ///   - platform: Has the dialer, which resolves names and opens connections.
    ///   - timers: Call their actions, on the event loop or elsewhere.
    ///   - receiver: Gets the bytes and the end of the winner.
    package init(
        to name: ServerName,
        timeout: Duration,
        tlsScheme: String,
        on platform: ClientPlatform,
        timers: Timers,
        receiver: TransportReceiver
    ) {
        // "Greeting" is a protocol's handshake. There is none here, so the effect `.greet` is ignored.
        let terms = ConnectionTerms(timeout: timeout, greetsOneByOne: false)
        plan = ConnectionPlan(names: [name], terms: terms, random: platform.random)
        self.receiver = receiver
        self.platform = platform
        words = NetworkErrorText(tlsScheme: tlsScheme)
        timer = WakeTimer(timers: timers, eventLoop: platform.executor.eventLoop)
    }

    private var now: LeaseClock.Instant { platform.clock.now }

    /// Begins the race. `onResult` is called once, unless ``stop()`` comes first.
    package func start(_ onResult: @escaping (Result<Opened, ConnectionFailure>) -> Void) {
        self.onResult = onResult
        perform(plan.start(at: now))
    }

    /// Ends the race. A connection that opens later is closed.
    package func stop() {
        onResult = nil
        perform(plan.stop())
        timer.stop()
    }

    private func perform(_ effects: [ConnectionPlan.Effect]) {
        for effect in effects {
            switch effect {
            case .resolve(let name, let round): resolve(name, round)
            case .open(let attempt, let endpoint): open(endpoint, attempt)
            case .drop(let attempt): attempts.remove(attempt)
            case .roundFailed(let failure, _): finish(.failure(failure))
            case .greet, .attemptFailed: break
            }
        }
        timer.set(at: plan.nextWake) { [self] in perform(plan.clockReached(now)) }
    }

    private func resolve(_ name: ServerName, _ round: Int) {
        // The resolver answers on the event loop, which must still run then.
        platform.tasks.begin()
        platform.dialer.resolve(name).assumeIsolated().whenComplete { [self] result in
            platform.tasks.end()
            let found = result.map { platform.random.shuffled($0) }.mapError { ConnectionFailure($0, words) }
            perform(plan.resolved(name, in: round, found, at: now))
        }
    }

    private func open(_ endpoint: Endpoint, _ attempt: Int) {
        attempts.insert(attempt)
        var hasWon = false
        let ownReceiver = TransportReceiver(
            onBytes: { [receiver] bytes in if hasWon { receiver.onBytes(bytes) } },
            onEnd: { [receiver] failure in if hasWon { receiver.onEnd(failure) } }
        )
        platform.dialer.open(endpoint, ownReceiver).assumeIsolated().whenComplete { [self] result in
            let isWanted = attempts.remove(attempt) != nil
            switch result {
            case .success(let transport):
                guard isWanted else { return transport.close() }
                hasWon = true
                finish(.success(Opened(transport: transport, endpoint: endpoint)))
            case .failure(let error):
                perform(plan.failed(attempt, ConnectionFailure(error, words), at: now))
            }
        }
    }

    private func finish(_ result: Result<Opened, ConnectionFailure>) {
        let onResult = onResult
        stop()
        onResult?(result)
    }
}
