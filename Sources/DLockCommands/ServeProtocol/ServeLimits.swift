/// The limits of the protocol in docs/reference/serve.md.
enum ServeLimits {
    static let lineBytes = 1 << 20
    static let nesting = 8
    static let names = 1_024
    static let openRequests = 10_000
    static let unreadBytes = 16 << 20
    static let ids: ClosedRange<Int64> = 0...(1 << 53)
    static let seconds = 0...(10 * 366 * 86_400.0)
    /// Within this range of seconds, a `Double` still resolves milliseconds.
    static let clock = -1e12...1e12
}
