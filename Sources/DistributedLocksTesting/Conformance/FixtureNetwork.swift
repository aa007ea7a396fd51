/// Control over the network between the first client of a ``StoreFixture`` and its backend, for conformance checks.
///
/// A proxy between the two can do all of it, and so can a simulated network. The first client is the one that the
/// fixture's closure makes first; no other client is affected.
public protocol FixtureNetwork: Sendable {
    /// Holds the messages of the first client from now on: they are in flight, and do not arrive.
    func holdRequests() async throws

    /// Holds the messages to the first client from now on: its requests take effect, and the replies are in flight.
    func holdReplies() async throws

    /// Ends the connection of the first client. Held messages stay in flight. The client can connect again, and its new
    /// messages arrive.
    func cut() async throws

    /// Delivers all held messages, also those of connections that have ended, and holds no further ones.
    func deliver() async throws
}
