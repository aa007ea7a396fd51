package import DistributedLocks
package import NIOCore
import Synchronization

/// The resolver that all connections of one store share. It keeps a ``LookupLog``, so that a slow name server does not
/// count as a lost server.
package final class NameLookups: Resolver {
    /// How long a request without a wait may take if a lookup is slow. A silent name server costs each lookup 5 s, and
    /// Sentinel and Cluster need two lookups in a row.
    static let defaultTimeout = Duration.seconds(15)

    private let base: any Resolver
    private let clock: LeaseClock
    private let timeout: Duration
    private let log: Mutex<LookupLog>

    /// Makes the resolver of a store with this configuration.
    package convenience init(for configuration: some ServerConfiguration, by base: any Resolver, clock: LeaseClock) {
        let timeout = configuration.explicitTimeouts.shortest ?? min(Self.defaultTimeout, configuration.connectWait)
        self.init(base, clock: clock, attemptTimeout: configuration.attemptTimeout, timeout: timeout)
    }

    /// Makes the resolver of a simulation, whose dialer looks names up by itself.
    convenience init(clock: LeaseClock) {
        self.init(SystemResolver(), clock: clock, attemptTimeout: Self.defaultTimeout, timeout: Self.defaultTimeout)
    }

    private init(_ base: any Resolver, clock: LeaseClock, attemptTimeout: Duration, timeout: Duration) {
        self.base = base
        self.clock = clock
        self.timeout = timeout
        log = Mutex(LookupLog(attemptTimeout: attemptTimeout))
    }

    /// The addresses of a host: those of a slow lookup that has just ended, or else those of a new one.
    package func resolve(_ host: HostAddress, on eventLoop: any EventLoop) -> EventLoopFuture<[SocketAddress]> {
        let now = clock.now
        if let answer = log.withLock({ $0.slowAnswer(for: host, at: now) }) {
            return eventLoop.makeCompletedFuture(answer)
        }
        log.withLock { $0.began(host, at: now) }
        return base.resolve(host, on: eventLoop).always { [self] result in
            let end = clock.now
            log.withLock { $0.ended(host, result, at: end) }
        }
    }

    /// The reason for a missing connection to these servers, if a slow lookup is under way. That may be the lookup of
    /// another host: the primary that the sentinels have named, or a proxy.
    package func failure(of names: [ServerName]) -> ConnectionFailure? {
        let now = clock.now
        let slow = log.withLock { $0.slowLookups(at: now) }
        let own = slow.first { names.contains(.host($0.host)) }
        guard let (host, delay) = own ?? slow.first else { return nil }
        return ConnectionFailure.slowLookup(after: delay).at("\(host)")
    }

    /// Until when a request without a wait, which began at `start` and has failed, goes on because of a slow lookup.
    ///
    /// - Returns: `nil` if no lookup was slow, or the time is up.
    package func limit(ofRequestAt start: LeaseClock.Instant) -> LeaseClock.Instant? {
        let now = clock.now
        let limit = start.advanced(by: timeout)
        guard now < limit, log.withLock({ $0.hasDelayed(requestOf: start, at: now) }) else { return nil }
        return limit
    }
}

extension ConnectionFailure {
    /// How the reason of ``slowLookup(after:)`` begins.
    static let slowLookupText = "the DNS lookup took longer than"

    /// The failure for a lookup that has no answer yet.
    static func slowLookup(after time: Duration) -> ConnectionFailure {
        ConnectionFailure(.passing, "\(slowLookupText) \(time.shortText)")
    }
}
