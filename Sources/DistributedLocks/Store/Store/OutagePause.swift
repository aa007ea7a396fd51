/// The time that waiters get to return after an outage, before the queue moves on without them.
///
/// Waiters cannot send heartbeats during an outage, so afterwards they look dead. All clients and servers of a store
/// have to agree on this time. The Redis scripts and the PostgreSQL schema have it as literals, which
/// `OutagePauseTests` compare with it.
///
/// The time suffices because a client retries a refused connection within a second, or within 3 s if PostgreSQL has no
/// free connection. On Redis and PostgreSQL, the server pauses the queue if a client returns while earlier waiters are
/// missing. On Kubernetes, each client starts the pause with its first answer after an outage, and removes no waiter
/// meanwhile. A queue can also pause when a waiter returns after it was skipped, since that looks like an outage.
///
/// Redis and PostgreSQL keep the order even after a loss of data. On Kubernetes the first waiter to return can then
/// pass the others, and ZooKeeper loses the order. A group queues for one lock at a time, so it has a place only there.
/// A leader that has lost its lease campaigns again at the end of the queue.
///
/// The order can still be lost in these cases:
///
/// - On Redis and PostgreSQL, a new request arrives before any waiter is back, and gets the lock first.
/// - One of these servers stalls so briefly that a later waiter misses no heartbeat, while an earlier one expires or
///   reconnects. That is more likely if their leases differ.
/// - On Redis, two waiters are skipped at different times while others are served, and the later one returns first.
/// - On Kubernetes, a client that has not noticed the outage writes before the waiters are back.
package enum OutagePause {
    package static let length = Duration.seconds(3)
}
