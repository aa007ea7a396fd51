/// The time that waiters get to return after an outage, before the queue moves on without them.
///
/// Waiters cannot send heartbeats during an outage, so afterwards they look dead. All clients and servers of a store
/// have to agree on this time. The Redis scripts and the PostgreSQL schema have it as literals, which
/// `OutagePauseTests` compare with it.
package enum OutagePause {
    package static let length = Duration.seconds(3)
}
