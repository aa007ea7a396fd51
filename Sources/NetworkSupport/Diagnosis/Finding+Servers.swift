package import DistributedLocks

/// The checks that all stores on servers have.
extension Finding.Check {
    package static let connection = Self("connection", why: "Without a server no lock is granted, and none is renewed.")
    package static let connections = Self(
        "connections",
        why: "Each process with locks has a connection of its own, also each 'dlock run' that waits."
    )
    package static let rights = Self("rights", why: "Some permissions are first needed when a client has to wait.")
    package static let leftovers = Self("leftovers", why: "A lock that never expires blocks all waiters forever.")
    package static let otherLocks = Self(
        "other-locks",
        why: "A lock excludes other libraries only if it has the name that they use."
    )
    fileprivate static let roundTrip = Self("round-trip", why: "A renewal that is answered too late loses the lock.")
    package static let clock = Self(
        "clock",
        why: "The clock of the server decides the periods of work that runs once, and on Redis the fencing tokens."
    )
    package static let tls = Self("tls", why: "Without TLS the network can read passwords, and can forge grants.")
    package static let users = Self("users", why: "Any client with write access can break a lock.")
}

extension Finding {
    /// The finding that a server cannot be used.
    package static func noConnection(_ error: any Error) -> Finding {
        let remedy =
            switch error {
            case LockError.denied: "Check the user, the password and the user's permissions."
            case LockError.unreachable(_, let reason) where reason.contains(ConnectionFailure.slowLookupText):
                "Check the name servers in /etc/resolv.conf. One that is silent delays every new connection."
            case LockError.unreachable: "Check the address, and that the server runs and can be reached from here."
            default: "Fix what the error names."
            }
        return Check.connection.unfit("\(error)", remedy: remedy)
    }

    /// Compares a round trip with the longest one with which locks are kept. A quarter of that limit is a warning.
    package static func roundTrip(_ time: Duration, limit: Duration, remedy: String) -> Finding {
        let found = "\(time.fineText); the limit is \(limit.shortText)"
        if time >= limit { return Check.roundTrip.unfit(found, remedy: remedy) }
        return time >= limit / 4 ? Check.roundTrip.warning(found, remedy: remedy) : Check.roundTrip.ok(found)
    }

    /// Compares the time in an answer with the times of this machine before the request and after the answer.
    package static func clock(_ time: UnixTime, asked: UnixTime, answered: UnixTime) -> Finding {
        let (ahead, behind) = (time.age(of: answered) ?? .zero, asked.age(of: time) ?? .zero)
        guard max(ahead, behind) > .seconds(1) else { return Check.clock.ok("it agrees with this machine's") }
        return Check.clock.warning(
            "it is \(max(ahead, behind).shortText) \(ahead > behind ? "ahead of" : "behind") this machine's",
            remedy: "Synchronize the clocks of all machines (NTP)."
        )
    }

    /// Says whether the way to the servers is safe, and whether other users are kept out.
    ///
    /// - Parameters:
    ///   - configuration: How the servers are talked to.
    ///   - servers: The servers with the locks.
    ///   - isOpen: Whether a client needs no password or certificate to change locks.
    ///   - remedy: How to keep other users out.
    /// - Returns: A finding for each of the two.
    package static func security<Configuration: ServerConfiguration>(
        _ configuration: Configuration,
        servers: [ServerName],
        isOpen: Bool,
        remedy: String
    ) -> [Finding] {
        let isLocal = servers.allSatisfy(\.isLocal)
        let tls =
            switch (configuration.tls, isLocal) {
            case (.some, _): Check.tls.ok("the connection is encrypted")
            case (nil, true): Check.tls.ok("none; the connection stays on this machine")
            case (nil, false):
                Check.tls.warning(
                    "the connection is not encrypted",
                    remedy: "Use \(Configuration.tlsScheme)://, unless the network is trusted."
                )
            }
        guard isOpen else { return [tls, Check.users.ok("this client must authenticate")] }
        let open = "every client that reaches the server may change locks"
        return [
            tls, isLocal ? Check.users.ok("\(open); it is on this machine") : Check.users.warning(open, remedy: remedy),
        ]
    }
}

extension Finding.Check {
    package static let restartGrace = Finding.Check(
        "restart-grace",
        why: "A server that may have lost locks must grant none until their holders have stopped."
    )
}

extension Finding {
    /// The warning for a URL without a restart grace. `events` are those in which the server can lose locks.
    package static func noRestartGrace(in events: String) -> Finding {
        Check.restartGrace.warning(
            "off: \(events) can give two holders",
            remedy: "Remove restart-grace=off from the URL, unless this is a test."
        )
    }

    /// The warning for a present pause; `nil` for one so short that no request fails in it.
    package static func pause(_ pause: GrantPause?, requestTimeout: Duration) -> Finding? {
        guard let pause, pause.remaining >= requestTimeout else { return nil }
        return Check.restartGrace.warning(pause.reason, remedy: "Wait for that long.")
    }
}
