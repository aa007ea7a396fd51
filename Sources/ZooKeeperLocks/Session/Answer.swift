import Synchronization

/// The answer of a server to one request, or to several that share it.
struct Answer: Sendable {
    /// Something that is made of a result once.
    private final class Memo: Sendable {
        let value = Mutex<(any Sendable)?>(nil)
    }

    /// The reply, or the error of the server.
    let result: Result<Reply, ServerError>
    /// The session in which the request was made.
    let sessionID: Int64
    private var memo: Memo?

    /// Makes the answer to one request.
    init(result: Result<Reply, ServerError>, sessionID: Int64) {
        self.result = result
        self.sessionID = sessionID
    }

    /// The same for several requests: what one of them makes of the result is there for the others.
    var shared: Answer {
        var answer = self
        answer.memo = Memo()
        return answer
    }

    /// What is made of the result; always the same.
    func derived<Value: Sendable>(_ make: () -> Value) -> Value {
        guard let memo else { return make() }
        return memo.value.withLock { known in
            if let value = known as? Value { return value }
            let value = make()
            known = value
            return value
        }
    }
}
