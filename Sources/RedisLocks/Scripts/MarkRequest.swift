import DistributedLocks

/// Starts the restart grace of a slot if its mark is missing, or older than the server. The ``RestartGuard`` adds its
/// key and its argument.
struct MarkRequest: RoutedRequest {
    struct Answer {
        /// For how long the server grants nothing.
        let remaining: Duration
        let isNew: Bool
    }

    /// The lock that is the reason for the request. It may be in another slot.
    let keys: LockKeys
    let slot: Int
    var script: Script { .mark }
    var options: RequestOptions { .repeatable }

    func write(to call: inout ScriptCall) {}

    func read(_ reply: RESPValue) -> Answer? {
        guard let numbers = reply.elements?.compactMap(\.number), numbers.count == 2 else { return nil }
        return Answer(remaining: .milliseconds(numbers[0]), isNew: numbers[1] == 1)
    }
}
