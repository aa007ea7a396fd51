import DistributedLocks

/// The functions that a router calls. Each gets the slots that the event is about.
struct RouterEvents: Sendable {
    /// Says whether a slot is among some slots. It may be called under a lock.
    typealias Slots = @Sendable (Int) -> Bool

    /// A message has arrived from the server of these slots.
    var onPush: @Sendable ([RESPValue], @escaping Slots) -> Void = { _, _ in }
    /// A connection has been opened. ``onChange`` follows.
    var onConnect: @Sendable (ServerProfile) -> Void = { _ in }
    /// The connection for these slots is new, or they have another server: what is known of them may be out of date.
    var onChange: @Sendable (@escaping Slots) -> Void = { _ in }
    /// The server of these slots does not accept this client.
    var onDenied: @Sendable (LockError, @escaping Slots) -> Void = { _, _ in }

    /// The functions for the client of the server that has some slots.
    func handlers(for slots: @escaping Slots) -> RedisClient.Handlers {
        RedisClient.Handlers(
            onPush: { onPush($0, slots) },
            onConnect: { profile in
                onConnect(profile)
                onChange(slots)
            },
            onDenied: { onDenied($0, slots) }
        )
    }
}
