/// What a session asks servers for, and its limits.
struct SessionOptions: Sendable {
    /// What to ask for as the session timeout.
    var timeout: Duration
    /// How long one server has to answer the handshake.
    var attemptTimeout: Duration
    /// How long the end of the session may take.
    var closingTimeout = Duration.seconds(1)
    /// How long it may take if there is no connection.
    var closingTimeoutWithoutConnection = Duration.milliseconds(250)
    /// What all paths begin with.
    var chroot = Chroot()
    /// `user:password`, which proves the client's identity on each connection; `nil` without the scheme `digest`.
    var digest: [UInt8]?
    /// The credentials and the nonce for the next SASL login; `nil` without SASL.
    var sasl: DigestMD5?
    /// How many requests may wait for an answer.
    var maximumRequests = 65_536
    /// How large a request may be, in bytes: servers end connections on which a larger one comes.
    var maximumRequestLength = 1_048_575
}

extension SessionOptions {
    /// What a configuration means for a session.
    init(_ configuration: ZooKeeperConfiguration) {
        timeout = configuration.sessionTimeout
        attemptTimeout = configuration.attemptTimeout
        chroot = Chroot(configuration.chroot)
        maximumRequests = configuration.limits.outstandingRequests
        maximumRequestLength = configuration.limits.requestLength
    }
}
