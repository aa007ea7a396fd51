/// What follows from a session timeout; derived once, since it is asked with every request.
///
/// These are the figures that decide what an outage may last. A lease is valid until the session may end for all that
/// is known (see ``SessionProof``), which is half of the timeout after the last answer at the least. `dlock run` asks
/// its command to end somewhat earlier. So no work ends if a server answers again within a third of the timeout,
/// attempts to connect included: 10 s with the usual timeout (``ZooKeeperConfiguration/sessionTimeout``), which is more
/// than most elections and restarts take. The other side of it is that the locks of a machine that has died are free
/// after the whole timeout, or up to a tick of the servers later.
struct SessionTimes: Hashable, Sendable {
    /// The session timeout.
    let timeout: Duration
    /// After how long without anything else to send a ping goes out.
    let pingInterval: Duration
    /// For how long a server may owe an answer and be silent: with the usual timeout short enough for another server to
    /// take over before any work ends. Shorter timeouts leave no more than a third.
    let answerTimeout: Duration
    /// After how long without a sign of life the session is given up.
    let givingUp: Duration
    /// From one proof that it lives to the next. A lease ends as much earlier as two of them take.
    let proofInterval: Duration
    /// What is proved for a shorter time is no lease.
    let shortestLease: Duration
    /// What a lease has left at the least while everything works.
    let usualLease: Duration
    /// How long ago the last proof may have been for leases to be confirmed by it.
    let freshness: Duration

    /// Derives them.
    init(timeout: Duration) {
        self.timeout = timeout
        pingInterval = timeout / 10
        answerTimeout = min(timeout / 3, max(timeout / 4, .seconds(5)))
        givingUp = timeout * 4 / 3
        proofInterval = timeout / 20
        shortestLease = timeout / 8
        usualLease = timeout / 3
        freshness = timeout / 4
    }
}
