import Foundation
import Glibc
import Synchronization

/// One connection through a ``FaultProxy``: two threads, one for each direction.
final class ProxyConnection<Wire: ProxiedProtocol>: Sendable {
    /// A reply that is still to come, and what is to be done with it.
    private struct Expected {
        var request: Wire.Request
        var rule: ProxyRule<Wire>?
        /// There will be no reply: here is the end.
        var isEnd = false
    }

    private struct State {
        var expected: [Expected] = []
        /// Whether a frame from the server is on its way to the client, and its request is in ``expected`` no more.
        var isPassing = false
        var isFirst = true
        var lastRequest: Wire.Request?
        var isCut = false
        /// Whether the client hears nothing more, while its last request is on its way to the server.
        var isMute = false
        /// Whether the client was cut off, and the connection lasts until what it has sent is delivered.
        var isAbandoned = false
        var stalled: Set<FaultProxy<Wire>.Direction> = []
        var threads = 2
    }

    private let proxy: FaultProxy<Wire>
    private let number: Int
    private let client: Int32
    private let server: Int32
    private let state = Mutex(State())

    init(_ proxy: FaultProxy<Wire>, number: Int, client: Int32, server: Int32) {
        self.proxy = proxy
        self.number = number
        self.client = client
        self.server = server
    }

    func start() {
        Thread.detachNewThread { [self] in
            // The client may end its half, and still get its replies.
            if pump(.requests, from: client, deliver) { shutdown(server, Int32(SHUT_WR)) }
            leave()
        }
        Thread.detachNewThread { [self] in
            _ = pump(.replies, from: server, passOn)
            cut()
            leave()
        }
    }

    var lastRequest: Wire.Request? { state.withLock { $0.lastRequest } }

    /// Ends the connection on both sides.
    ///
    /// - Parameter rule: The rule that asks for it. The rule has fired before the client can notice the end.
    func cut(for rule: ProxyRule<Wire>? = nil) {
        state.withLock { state in
            state.isCut = true
            rule?.fire()
            // The descriptors are closed by the last thread.
            guard state.threads > 0 else { return }
            shutdown(client, Int32(SHUT_RDWR))
            shutdown(server, Int32(SHUT_RDWR))
        }
    }

    /// Holds all bytes back in some directions.
    func stall(_ directions: Set<FaultProxy<Wire>.Direction>) {
        state.withLock { $0.stalled.formUnion(directions) }
    }

    /// Ends ``stall(_:)``.
    func flow() {
        state.withLock { $0.stalled = [] }
    }

    /// Cuts the client off, and keeps what it has sent.
    func abandon() {
        state.withLock { state in
            guard state.threads > 0 else { return }
            (state.isMute, state.isAbandoned) = (true, true)
            // What has arrived can still be read.
            shutdown(client, Int32(SHUT_RDWR))
        }
    }

    var isAbandoned: Bool { state.withLock { $0.isAbandoned } }

    private func isStalled(_ direction: FaultProxy<Wire>.Direction) -> Bool {
        state.withLock { $0.stalled.contains(direction) }
    }

    private func leave() {
        let isLast = state.withLock { state in
            state.threads -= 1
            guard state.threads == 0 else { return false }
            close(client)
            close(server)
            return true
        }
        if isLast { proxy.remove(number) }
    }

    private var isCut: Bool { state.withLock { $0.isCut } }

    /// Moves what comes, one frame after the other; whether it ended because there is no more to come.
    private func pump(
        _ direction: FaultProxy<Wire>.Direction,
        from source: Int32,
        _ handle: (Wire.Frame) -> Bool
    ) -> Bool {
        var received: [UInt8] = []
        while true {
            let bytes = Descriptors.receive(from: source)
            received += bytes
            do {
                while let frame = try Wire.frame(takingFrom: &received) {
                    holdUp(direction)
                    guard handle(frame) else { return false }
                }
            } catch {
                cut()
                return false
            }
            guard bytes.isEmpty else { continue }
            // The end of a connection does not get through a broken network either.
            wait { isStalled(direction) }
            return true
        }
    }

    private func holdUp(_ direction: FaultProxy<Wire>.Direction) {
        let delay = proxy.delay(direction)
        if delay > .zero { usleep(UInt32(delay / .microseconds(1))) }
        wait { isStalled(direction) }
    }

    /// Waits as long as a condition holds, and the connection is not cut.
    private func wait(_ condition: () -> Bool) {
        while condition(), !isCut { usleep(500) }
    }

    private func send(_ frame: Wire.Frame, to target: Int32) -> Bool {
        !isCut && Descriptors.send(frame.bytes, to: target)
    }

    // MARK: Requests

    /// Does with a request what a rule says; whether to go on.
    private func deliver(_ frame: Wire.Frame) -> Bool {
        let isFirst = state.withLock { state in
            defer { state.isFirst = false }
            return state.isFirst
        }
        let request = Wire.request(frame, isFirst: isFirst, connection: number)
        state.withLock { $0.lastRequest = request }
        guard let rule = proxy.rule(for: request) else {
            if Wire.hasReply(request) { expect(Expected(request: request)) }
            return send(frame, to: server)
        }
        switch rule.action {
        case .swallow:
            expect(Expected(request: request, rule: rule, isEnd: true))
            endIfDue()
            return false
        case .holdRequest:
            rule.fire()
            wait { !rule.isLetGo }
            if Wire.hasReply(request) { expect(Expected(request: request)) }
        case .cutAfterRequest:
            // The client is cut off first, so that no reply can be quicker. Replies and events that arrive meanwhile
            // are dropped: an attempt to pass them on would fail, and end this connection before the request is
            // delivered.
            state.withLock { $0.isMute = true }
            shutdown(client, Int32(SHUT_RDWR))
            guard send(frame, to: server) else { return false }
            // The server reads what has been sent before it sees the end.
            shutdown(server, Int32(SHUT_WR))
            rule.fire()
            return false
        case .change(let change, _):
            expect(Expected(request: request, rule: rule))
            return send(change(frame), to: server)
        case .cutBeforeReply, .holdReply, .cutReply, .changeReply: expect(Expected(request: request, rule: rule))
        }
        return send(frame, to: server)
    }

    private func expect(_ reply: Expected) {
        state.withLock { $0.expected.append(reply) }
    }

    /// Cuts if all replies before a swallowed request have passed.
    private func endIfDue() {
        let rule: ProxyRule<Wire>? = state.withLock { state in
            guard !state.isPassing, let next = state.expected.first, next.isEnd else { return nil }
            state.expected.removeFirst()
            return next.rule
        }
        guard let rule else { return }
        cut(for: rule)
    }

    // MARK: Replies

    /// Does with what the server sends what a rule says; whether to go on.
    private func passOn(_ frame: Wire.Frame) -> Bool {
        let expected = expected(for: frame)
        proxy.note(Wire.reply(frame, to: expected?.request, connection: number))
        if state.withLock({ $0.isMute }) { return true }
        var frame = frame
        if let rule = expected?.rule {
            switch rule.action {
            case .cutBeforeReply: return end(rule)
            case .cutReply(let count):
                _ = Descriptors.send(Array(frame.bytes.prefix(count)), to: client)
                return end(rule)
            case .holdReply:
                rule.fire()
                wait { !rule.isLetGo }
            case .changeReply(let change), .change(_, let change):
                frame = change(frame)
                rule.fire()
            case .swallow, .holdRequest, .cutAfterRequest: break
            }
        }
        guard send(frame, to: client) else { return state.withLock { $0.isMute } }
        state.withLock { $0.isPassing = false }
        endIfDue()
        return true
    }

    private func end(_ rule: ProxyRule<Wire>) -> Bool {
        cut(for: rule)
        return false
    }

    /// The request to which a frame is the reply; `nil` if the frame is an event.
    private func expected(for frame: Wire.Frame) -> Expected? {
        state.withLock { state in
            let index = state.expected.firstIndex { !$0.isEnd && Wire.isReply(frame, to: $0.request) }
            state.isPassing = true
            return index.map { state.expected.remove(at: $0) }
        }
    }
}
