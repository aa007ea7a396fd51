/// The timeouts of connecting.
struct ConnectionTerms: Sendable {
    /// After how long an attempt without success does not delay the next one (RFC 8305, section 5).
    let delay = Duration.milliseconds(250)
    /// How long looking a name up may take, and how long opening a connection, TLS included.
    let timeout: Duration
    /// Whether servers are greeted one after the other: where each greeting invalidates the one before. A server
    /// that is silent for ``delay`` gives way to the next one.
    let greetsOneByOne: Bool
}
