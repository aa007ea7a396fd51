/// How long a closing store waits for the steps of a Sentinel failover.
struct FailoverTimes {
    let requestTimeout: Duration
    /// The round-trip time to a sentinel.
    let roundTrip: Duration

    /// For its answer. A silent sentinel delays every exit by this much.
    var answer: Duration { min(requestTimeout / 20 + roundTrip * 2, requestTimeout) }

    /// For the releases at the new primary. They follow a poll, TCP, TLS and the greeting, and may need their script.
    var repetition: Duration { min(requestTimeout / 5 + roundTrip * 8, requestTimeout) }
}
