import DistributedLocks
import NetworkSupport

extension ClusterRouter {
    /// How often a request follows redirections without a pause. Nodes that disagree send it to each other.
    private static let promptAttempts = 3
    private static let firstPause = Duration.milliseconds(10)
    private static let longestPause = Duration.milliseconds(250)

    func reroute(_ route: inout Route, after error: any Error, until deadline: LeaseClock.Instant) async throws {
        route.detour = nil
        route.failures += 1
        var isPrompt = route.failures <= Self.promptAttempts
        // The node has lost slots, and its client was closed before the request left.
        if case LockError.closed = error, !isClosed {
            guard platform.clock.now < deadline else { throw RequestFailure.notSent("the primaries keep changing") }
            return
        }
        if case LockError.unreachable = error, isPrompt, let node = route.last?.node {
            guard await findsPrimary(of: route.slot, otherThan: node, until: deadline) else { throw error }
            return
        }
        guard let refusal = error as? RESPError,
            let redirection = Redirection(refusal, from: route.last?.node?.host, announcements(of: route.last?.node))
        else { throw error }
        switch redirection {
        case .moved(let primary):
            changeMap { [slot = route.slot] in $0?.move(slot, to: primary) }
            // Other slots have moved, too, as a rule.
            watch.scheduleCheck()
        case .ask(let node): route.detour = target(at: node)
        case .later: isPrompt = false
        case .interrupted: (isPrompt, route.wasInterrupted) = (false, true)
        case .down:
            watch.scheduleCheck()
            isPrompt = false
        }
        let limit = min(Self.firstPause * (1 << min(route.failures - 1, 5)), Self.longestPause)
        let pause = isPrompt ? .zero : limit / 2 + platform.random.jitter(upTo: limit / 2)
        // The next attempt needs time for its answer, too.
        guard platform.clock.now.advanced(by: pause * 2) < deadline else {
            let moving = RESPError(code: "TRYAGAIN", message: "The hash slot \(route.slot) is being moved")
            if route.wasInterrupted { throw RequestFailure.unanswered(moving.message) }
            throw redirection != .down ? moving : refusal.isTransient ? refusal : .unknownEndpoint
        }
        if pause > .zero { try await platform.clock.sleep(for: pause) }
    }
}
