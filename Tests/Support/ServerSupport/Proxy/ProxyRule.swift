import Synchronization
import TestSupport

/// What a ``FaultProxy`` does to a certain request. It is armed as long as the proxy runs, and fires once, unless it is
/// made otherwise.
package final class ProxyRule<Wire: ProxiedProtocol>: Sendable {
    package enum Action: Sendable {
        /// The server never gets the request, and the connection is cut. Replies to earlier requests get through.
        case swallow
        /// The server carries the request out; when its reply comes, the connection is cut instead of passing it on.
        case cutBeforeReply
        /// The server carries the request out; the reply, and all that comes after it on the connection, waits for
        /// ``ProxyRule/letGo()``.
        case holdReply
        /// The request, and all that comes after it on the connection, waits for ``ProxyRule/letGo()`` before it is
        /// delivered, even if the client has closed its connection by then.
        case holdRequest
        /// The request is delivered, and the connection is cut behind it at once; no further reply gets through.
        case cutAfterRequest
        /// Only so many bytes of the reply get through; then the connection is cut.
        case cutReply(after: Int)
        /// The reply is replaced. The function is not called for the end of a connection.
        case changeReply(@Sendable (Wire.Frame) -> Wire.Frame)
        /// The request is replaced, and so is its reply.
        case change(request: @Sendable (Wire.Frame) -> Wire.Frame, reply: @Sendable (Wire.Frame) -> Wire.Frame)
    }

    private struct State {
        var seen = 0
        var fired = 0
        var isLetGo = false
    }

    let action: Action
    private let matches: @Sendable (Wire.Request) -> Bool
    private let range: Range<Int>
    private let state = Mutex(State())

    init(_ action: Action, _ range: Range<Int>, _ matches: @escaping @Sendable (Wire.Request) -> Bool) {
        self.action = action
        self.range = range
        self.matches = matches
    }

    /// Whether the rule is for a request; counts the requests that match.
    func applies(to request: Wire.Request) -> Bool {
        guard matches(request) else { return false }
        return state.withLock { state in
            state.seen += 1
            return range.contains(state.seen)
        }
    }

    func fire() {
        state.withLock { $0.fired += 1 }
    }

    var isLetGo: Bool { state.withLock { $0.isLetGo } }

    /// How often the rule has done its work: the connection has been cut, or a message has been held back or changed.
    package var count: Int { state.withLock { $0.fired } }

    /// Waits until the rule has done its work. For ``Action/cutBeforeReply`` and ``Action/holdReply``, the server has
    /// then carried the request out.
    ///
    /// - Throws: ``TimedOut`` if no request comes for which the rule is.
    package func happened() async throws {
        try await waitUntil("a request for the rule \(action)") { count > 0 }
    }

    /// Lets the messages pass that the rule holds back.
    package func letGo() {
        state.withLock { $0.isLetGo = true }
    }
}
