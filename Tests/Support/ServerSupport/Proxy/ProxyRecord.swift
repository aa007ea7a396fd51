/// The messages that a ``FaultProxy`` has seen, in their order.
struct ProxyRecord<Message: Sendable>: Sendable {
    /// All of them.
    private(set) var all: [Message] = []
    private var start = 0

    /// Those since the last ``forget()``.
    var recent: [Message] { Array(all[start...]) }

    mutating func append(_ message: Message) {
        all.append(message)
    }

    mutating func forget() {
        start = all.count
    }
}
