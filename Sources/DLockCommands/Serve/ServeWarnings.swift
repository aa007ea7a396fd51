import DistributedLocks
import Logging
import Synchronization

/// Routes the warnings of `dlock serve`. If its owner, the process for which it holds locks, has asked for that, they
/// become `warning` events of the protocol. Otherwise, and whenever the owner does not read events, they go to standard
/// error.
final class ServeWarnings: Sendable {
    private enum Route {
        /// The protocol's first event has to be `hello`, so these warnings wait for it.
        case beforeHello([String])
        case events
        case standardError
    }

    private let output: EventOutput
    private let route: Mutex<Route>
    /// Writes to standard error on the log thread.
    private let console = Logger.console.forLibrary(clock: .continuous)

    init(to output: EventOutput, asEvents: Bool) {
        self.output = output
        route = Mutex(asEvents ? .beforeHello([]) : .standardError)
    }

    /// Sends a warning. May block if the warning goes to standard error.
    func send(_ message: String) {
        if !sendAsEvent(message) { Console.errorWithoutFlush(message) }
    }

    /// Sends a warning from a request's task. As an event, it comes before the request's answer, after which a short
    /// program may exit at once.
    func sendWithoutBlocking(_ message: String) {
        if !sendAsEvent(message) { console.warning("\(message)") }
    }

    /// Returns whether the owner takes the warning as an event.
    private func sendAsEvent(_ message: String) -> Bool {
        route.withLock { route in
            switch route {
            case .beforeHello(let waiting):
                route = .beforeHello(waiting + [message])
                return true
            // Warnings must not grow the backlog of an owner that does not read.
            case .events where !output.isFull:
                output.send(.warning(message))
                return true
            case .events, .standardError:
                return false
            }
        }
    }

    /// Sends the waiting warnings, and all later ones, as events. Call it after `hello`.
    func beginEvents() {
        route.withLock { route in
            guard case .beforeHello(let waiting) = route else { return }
            output.send(waiting.map(ServeEvent.warning))
            route = .events
        }
    }

    /// Sends all further warnings to standard error. Call it when the owner reads no more events.
    func endEvents() {
        let former = route.withLock { exchange(&$0, with: .standardError) }
        guard case .beforeHello(let waiting) = former else { return }
        waiting.forEach(Console.error)
    }
}
