/// How long a closing store waits for the steps of a Redis Sentinel failover.
///
/// A new primary may lack a release that the old one has confirmed, and the lock would stay held for a whole lease. So
/// a closing store asks the sentinels whether a failover is under way, and repeats its recent releases afterwards. Each
/// wait is a small part of the request timeout plus some round trips, and never more than that timeout.
struct FailoverTimes {
    let requestTimeout: Duration
    /// The round-trip time to a sentinel.
    let roundTrip: Duration

    /// The wait for the reply of a sentinel. A silent sentinel delays every exit by this much.
    var answer: Duration { min(requestTimeout / 20 + roundTrip * 2, requestTimeout) }

    /// The wait for the releases that are repeated at the new primary. They come after a poll of the sentinels and the
    /// handshakes of TCP, TLS and Redis, and may have to load their script.
    var repetition: Duration { min(requestTimeout / 5 + roundTrip * 8, requestTimeout) }
}
