import DistributedLocks
import NetworkSupport

/// The checks of `dlock doctor` for the route to a server: its TLS, its login method, and a connection pooler.
///
/// A value without I/O, which judges what a connection has observed. Weak TLS or a weak login gets no warning if the
/// server is on this machine.
struct RouteRules {
    let configuration: PostgresConfiguration
    let isLocal: Bool
    let usesTLS: Bool
    let method: Login.Method

    var tls: Finding {
        let check = Finding.Check.tls
        // Only SCRAM can be bound to the connection.
        let binding = method == .clearText ? "" : ", or channel_binding=require"
        let remedy = "Use sslmode=verify-full, with sslrootcert for a private CA\(binding)."
        if usesTLS, configuration.sslMode == .verifyFull { return check.ok("encrypted, and the server is verified") }
        if usesTLS, configuration.channelBinding == .require { return check.ok("encrypted, and bound to the login") }
        let found = usesTLS ? "encrypted, but the server's name is not verified" : "the connection is not encrypted"
        return isLocal ? check.ok("\(found); it stays on this machine") : check.warning(found, remedy: remedy)
    }

    var users: Finding {
        let hasCertificate = usesTLS && configuration.certificates.certificateChain != nil
        let found = "the login uses \(method.rawValue)\(hasCertificate ? ", with a client certificate" : "")"
        guard !isLocal, method == .md5 || method == .none && !hasCertificate else {
            return Finding.Check.users.ok(found)
        }
        return Finding.Check.users.warning(found, remedy: "Use scram-sha-256 or cert in pg_hba.conf.")
    }

    /// Compares the configured pooler mode with the observed one. `sharesProcesses` is the sign of transaction mode.
    func pooler(isPooled: Bool, sharesProcesses: Bool) -> Finding {
        let check = Finding.Check("pooler", why: "Notifications do not pass a pooler in transaction mode.")
        let polls = "the first waiter polls every \(QueuePosition.shortestPoll.shortText)"
        switch (configuration.pooler, isPooled, sharesProcesses) {
        case (.session, _, true):
            return check.unfit("it is in transaction mode, but the URL says session", remedy: "Remove pooler=session.")
        case (.session, true, false): return check.ok("it is in session mode; waiters are notified")
        case (.transaction, _, _): return check.ok("the URL says transaction mode; \(polls)")
        case (_, false, _): return check.ok("none; waiters are notified")
        case (.auto, true, true):
            let remedy = "For faster hand-overs, connect to the server itself. Or accept it with pooler=transaction."
            return check.warning("it is in transaction mode; \(polls)", remedy: remedy)
        case (.auto, true, false):
            return check.warning("it seems to be in session mode, but \(polls)", remedy: "If so, add pooler=session.")
        }
    }
}

extension RouteRules {
    init(_ configuration: PostgresConfiguration, _ connection: ConnectionHandle) {
        let isLocal = connection.server.isLocal
        self.init(
            configuration: configuration,
            isLocal: isLocal,
            usesTLS: connection.usesTLS,
            method: connection.method
        )
    }
}
