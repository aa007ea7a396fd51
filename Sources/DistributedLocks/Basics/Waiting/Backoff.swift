/// How long to wait before the next attempt: a random time between zero and a limit that doubles each time ("full
/// jitter", https://aws.amazon.com/blogs/architecture/exponential-backoff-and-jitter/).
///
/// Stores pause for longer than this after a rejected login, and on a full PostgreSQL server.
package struct Backoff: Sendable {
    private static let first = Duration.milliseconds(50)
    private static let longest = Duration.seconds(1)

    private let random: RandomSource
    private var limit = first

    /// Begins with short pauses.
    package init(random: RandomSource) {
        self.random = random
    }

    /// The next pause.
    package mutating func next() -> Duration {
        defer { limit = min(limit * 2, Self.longest) }
        return random.jitter(upTo: limit)
    }

    /// Begins with short pauses again, after a success.
    package mutating func reset() {
        limit = Self.first
    }
}
