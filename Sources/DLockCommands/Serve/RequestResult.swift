/// What the task of a request of `dlock serve` has reached.
enum RequestResult: Sendable {
    /// The request is over, with this event `ended`.
    case ended(ServeEvent)
    /// The request has its locks. The hold has not begun yet.
    case granted(ServedHold)
}
