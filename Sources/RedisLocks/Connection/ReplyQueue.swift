import DequeModule
import NIOCore

/// Which request the next reply belongs to. A server answers the requests of a connection in their order; in between
/// come messages without a request.
///
/// A value without I/O: replies go in, effects come out.
struct ReplyQueue<Request> {
    /// What to do with something that has arrived.
    enum Arrival {
        /// It is the last reply to this request.
        case reply(Request, RESPValue)
        /// It is a message.
        case push([RESPValue])
        /// It is one of several replies to a request, and not the last.
        case nothing
        /// No request is open that it could answer: the connection is out of step, and has to be closed.
        case unexpected
    }

    private struct Owed {
        let request: Request
        var replies: Int
    }

    private var owed = Deque<Owed>()

    /// How many requests have not been answered.
    var count: Int { owed.count }

    /// The requests that have not been answered.
    var all: [Request] { owed.map(\.request) }

    /// Notes a request that has been sent, and how many replies it will get.
    mutating func sent(_ request: Request, replies: Int) {
        owed.append(Owed(request: request, replies: replies))
    }

    /// Classifies a value that has arrived.
    mutating func received(_ value: RESPValue) -> Arrival {
        if case .push(let message) = value, !Self.confirmsSubscription(message) { return .push(message) }
        guard !owed.isEmpty else { return .unexpected }
        owed[0].replies -= 1
        guard owed[0].replies == 0 else { return .nothing }
        return .reply(owed.removeFirst().request, value)
    }

    /// The connection has ended.
    ///
    /// - Returns: The requests that will not be answered.
    mutating func end() -> [Request] {
        defer { owed = [] }
        return all
    }

    /// The answer to SUBSCRIBE comes in the form of a message, but in its turn: it is the reply.
    private static func confirmsSubscription(_ message: [RESPValue]) -> Bool {
        guard case .string(let kind)? = message.first else { return false }
        return kind.readableBytesView.elementsEqual("subscribe".utf8)
    }
}

extension ReplyQueue.Arrival: Equatable where Request: Equatable {}
