/// The limits of the protocol in which a client sends lock requests to `dlock serve`, one JSON object a line. They
/// bound the memory that a client can use up. docs/internals/serve.md states them.
enum ServeLimits {
    /// The length of one request.
    static let lineBytes = 1 << 20
    /// The depth of objects and arrays in a request.
    static let nesting = 8
    /// The locks of one request.
    static let names = 1_024
    /// The requests that wait or hold at one time.
    static let openRequests = 10_000
    /// The events that the client has not read. Beyond this, no further requests are read.
    static let unreadBytes = 16 << 20
    /// The ids of requests: integers that a number in JavaScript holds exactly.
    static let ids: ClosedRange<Int64> = 0...(1 << 53)
    /// A duration, such as a timeout: up to ten years.
    static let seconds = 0...(10 * 366 * 86_400.0)
    /// A reading of the client's clock, in seconds. Within this range a `Double` still resolves milliseconds.
    static let clock = -1e12...1e12
}
