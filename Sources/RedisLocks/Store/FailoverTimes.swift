/// How long a closing store waits for the steps of a Sentinel failover.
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
