import DistributedLocks

/// When to log in again at an address that has denied access: a value without I/O.
///
/// Providers block a client after a few rejected logins, and with it the application: Supavisor after 10 in 150 s.
/// The first retries are spread over a default lease, so that a repair on the server can still save it.
///
/// A rejected token of a password closure gets the same backoff, even if the closure has a new one. Once such a login
/// has worked, waits end with `denied` only at the third rejection in a row.
struct LoginBackoff: Sendable {
    private static let firstPauses = [0, 2, 4, 4, 4, 4, 4]
    private static let quickRetries = 2

    private let longestPause: Duration
    private var count = 0
    private var last: (denial: ConnectionFailure, until: LeaseClock.Instant)?
    /// A hash of the passwords from before the last attempt.
    private var tried: Int?

    init(longestPause: Duration) { self.longestPause = longestPause }

    /// Whether the next login is one of the quick retries.
    var retriesQuickly: Bool { count <= Self.quickRetries }

    mutating func denied(_ denial: ConnectionFailure, at now: LeaseClock.Instant) {
        let pause = count < Self.firstPauses.count ? .seconds(Self.firstPauses[count]) : longestPause
        last = (denial, now.advanced(by: pause))
        count += 1
    }

    /// The denial that stands in for a login; `nil` after the pause, or if the password has changed.
    mutating func denial(at now: LeaseClock.Instant, passwords: [String?]) -> ConnectionFailure? {
        if let last, now < last.until, passwords.hashValue == tried { return last.denial }
        (last, tried) = (nil, passwords.hashValue)
        return nil
    }
}
