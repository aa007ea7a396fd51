import DistributedLocks
import Logging
import NetworkSupport
import Synchronization

/// Keeps this client from using the grants of one server while that may have lost locks whose holders still work.
///
/// ``GraceMachine`` decides, and this class sends its checks. A healthy server costs no round trip: the first check is
/// part of the handshake, and the regular ones leave together with requests.
final class RestartGuard: Sendable {
    /// What the guards of a store share.
    struct Settings: Sendable {
        let grace: Duration
        /// The script `mark`.
        let script: Script
        let configuration: RedisConfiguration
        let platform: ClientPlatform
        /// The sentinels' count of failovers, at their last poll.
        var epoch: @Sendable () -> Int64? = { nil }
    }

    /// Finds the key of the mark, after so many redirections of a check; `nil` for a node without slots.
    typealias MarkKey = @Sendable (_ redirections: Int) -> KeyBytes?

    private struct State {
        var machine: GraceMachine
        var server: ServerName?
        var version = ""
        /// Counts the connections, so that the failure of an earlier one changes nothing.
        var generation = 0
        /// Whether a check has been answered on the present connection.
        var isChecked = false
        /// The key of that check.
        var checkedKey: KeyBytes?
        /// When the last connection with such a check last delivered something.
        var lastHeard: LeaseClock.Instant?
        /// A client that has only read writes no mark.
        var mayWrite = false
        var redirections = 0
        var settling: Latch<Result<Void, any Error>>?
        /// After a failure, requests that do not wait for the check start none before this time.
        var nextAttempt: LeaseClock.Instant?
    }

    private static let retryInterval = Duration.milliseconds(250)
    /// Has the router read the slot map, and retry.
    private static let movedMark = RESPError(code: "CLUSTERDOWN", message: "The slot of the node's mark has moved")

    private let settings: Settings
    private let markKey: MarkKey
    private let state: Mutex<State>

    private var clock: LeaseClock { settings.platform.clock }

    init(_ settings: Settings, markKey: @escaping MarkKey) {
        self.settings = settings
        self.markKey = markKey
        let local = settings.configuration.shortestPause
        state = Mutex(
            State(machine: GraceMachine(grace: settings.grace, localGrace: local, at: settings.platform.clock.now))
        )
    }

    /// The functions for the client of the server.
    func handlers(besides others: RedisClient.Handlers) -> RedisClient.Handlers {
        var handlers = others
        handlers.check = { self.markCommand(isKnown: true)?.command }
        handlers.onConnect = { profile in
            self.connected(profile)
            others.onConnect(profile)
        }
        handlers.onEnd = { lastArrival in
            self.state.withLock { if $0.isChecked { $0.lastHeard = lastArrival } }
        }
        handlers.onPush = { message in
            // A flush of any database. The message comes before the reply to any later request.
            if message.count == 2, message[1] == .null { self.state.withLock { $0.machine.doubt() } }
            others.onPush(message)
        }
        return handlers
    }

    /// Whether a request needs neither a check nor a look at the pause.
    var isClear: Bool { state.withLock { $0.machine.isClear } }

    /// The answer to the last check.
    var answer: MarkAnswer? { state.withLock { $0.machine.answer } }

    /// The present pause, as far as it is known.
    var pause: GrantPause? {
        let now = clock.now
        return state.withLock { $0.machine.pause(at: now) }
    }

    /// The server of a grant, if work may begin under it.
    func trustedServer(of grant: ServerGrant) -> ServerName? {
        state.withLock { $0.machine.trusts(grant) ? $0.server : nil }
    }

    /// The server of the last connection.
    var server: ServerName? { state.withLock { $0.server } }

    /// Checks a server that can evict, after a grant that no script has compared with this client's count.
    func countEvictions(on connection: RedisConnection) async throws {
        guard answer?.canEvict == true else { return }
        guard case .failure = try await sendCheck(on: connection, isKnown: true).value() else { return }
        // The server may have forgotten the script.
        try await sendCheck(on: connection, isKnown: false).value().get()
    }

    /// Logs a pause that a caller waits for, once.
    func announce(_ pause: GrantPause) {
        guard !pause.isEndless, state.withLock({ $0.machine.takeAnnouncement() }) else { return }
        settings.platform.logger.warning("waiting for \(settings.configuration.label): \(pause.reason)")
    }

    /// Sees what a script has found in the way of a claim, before any later reply.
    func inspect(_ blocker: Blocker) {
        guard blocker.isPaused else { return }
        let now = clock.now
        state.withLock { $0.machine.refused(at: now) }
    }

    /// The last argument of a script that is about to be sent. Sends a check ahead of it if one is due.
    ///
    /// - Parameters:
    ///   - connection: The connection of this guard; `nil` if the script travels on another one.
    ///   - now: The present.
    /// - Returns: The argument; `nil` if the script may grant locks without one.
    func condition(on connection: RedisConnection?, at now: LeaseClock.Instant) -> String? {
        let (condition, isDue, isUnsettled) = state.withLock { state in
            state.mayWrite = true
            let condition = state.machine.condition(at: now, countsEvictions: connection != nil)
            guard connection != nil else { return (condition, false, false) }
            guard state.machine.isSettled else { return (condition, false, state.nextAttempt ?? now <= now) }
            return (condition, state.machine.takeDueCheck(at: now), false)
        }
        if let connection, isDue { sendCheck(on: connection, isKnown: true) }
        if let connection, isUnsettled { beginSettling(on: connection) }
        return condition
    }

    /// Waits for a check, if the last one does not show whether the server may grant locks.
    ///
    /// - Throws: ``RequestFailure``, ``RESPError``, `LockError`.
    func settle(on connection: RedisConnection, until deadline: LeaseClock.Instant) async throws {
        let now = clock.now
        let isSettled = state.withLock { state in
            state.mayWrite = true
            return state.machine.isClear || state.machine.isSettled && !state.machine.isStale(at: now)
        }
        guard !isSettled else { return }
        let settling = beginSettling(on: connection)
        await settling.wait(until: deadline, on: clock)
        guard let result = settling.current else { throw Task.isCancelled ? RequestFailure.cancelled : .overdue }
        try result.get()
    }
}

extension RestartGuard {
    private func connected(_ profile: ServerProfile) {
        let now = clock.now
        let generation = state.withLock { state in
            state.machine.connected(mayBeLocal: profile.isDirect, at: now)
            state.server = profile.server
            state.version = profile.version
            state.isChecked = false
            state.settling = nil
            state.nextAttempt = nil
            state.generation += 1
            return state.generation
        }
        if let reply = profile.check { _ = take(.success(reply), for: markKey(redirections), generation) }
    }

    private var redirections: Int { state.withLock { $0.redirections } }

    /// All requests share one task.
    @discardableResult
    private func beginSettling(on connection: RedisConnection) -> Latch<Result<Void, any Error>> {
        let (settling, isNew) = state.withLock { state in
            if let running = state.settling { return (running, false) }
            let settling = Latch<Result<Void, any Error>>()
            state.settling = settling
            return (settling, true)
        }
        guard isNew else { return settling }
        settings.platform.tasks.start { [self] in
            var result = Result<Void, any Error>.success(())
            do { try await runChecks(on: connection) } catch { result = .failure(error) }
            let nextAttempt = clock.now.advanced(by: Self.retryInterval)
            state.withLock { state in
                guard state.settling === settling else { return }
                state.settling = nil
                if case .failure = result { state.nextAttempt = nextAttempt }
            }
            settling.open(result)
        }
        return settling
    }

    private func runChecks(on connection: RedisConnection) async throws {
        try await sendCheck(on: connection, isKnown: false).value().get()
        guard state.withLock({ $0.machine.needsLocality }) else { return }
        let (version, generation) = state.withLock { ($0.version, $0.generation) }
        let now = clock.now
        let deadline = now.advanced(by: settings.configuration.requestTimeout)
        let replies = try await connection.replies(to: ServerReach.commands, at: now, until: deadline)
        let hasLogin = settings.configuration.credentials != nil
        let isLocal = ServerReach.isOwnMachine(replies, version: version, hasLogin: hasLogin)
        state.withLock { if $0.generation == generation { $0.machine.learnLocality(isLocal) } }
        try await sendCheck(on: connection, isKnown: false).value().get()
    }

    /// The answer takes effect on the event loop, before any later reply.
    @discardableResult
    private func sendCheck(on connection: RedisConnection, isKnown: Bool) -> Latch<Result<Void, any Error>> {
        let outcome = Latch<Result<Void, any Error>>()
        guard let (command, key) = markCommand(isKnown: isKnown) else {
            outcome.open(.failure(Self.movedMark))
            return outcome
        }
        let (now, generation) = (clock.now, state.withLock { $0.generation })
        let request = PendingRequest(
            [command],
            deadline: now.advanced(by: settings.configuration.requestTimeout),
            sent: now,
            onEnd: { outcome.open(self.take($0, for: key, generation)) }
        )
        connection.send(request, isLocked: true)
        return outcome
    }

    private func markCommand(isKnown: Bool) -> (command: RedisCommand, key: KeyBytes)? {
        guard let key = markKey(redirections) else { return nil }
        let (now, epoch) = (clock.now, settings.epoch())
        var command = RedisCommand(
            isKnown ? "EVALSHA" : "EVAL",
            isKnown ? settings.script.sha1 : settings.script.source,
            "1"
        )
        command.append(key)
        state.withLock { state in
            command.append(state.mayWrite ? "1" : "0")
            // Another failover ends the connection. An old epoch in a later check would start another pause.
            let isFirst = !state.isChecked || state.lastHeard != nil
            command.append(isFirst ? epoch.map(String.init) ?? "" : "")
            // A mark under another key may be missing for no other reason than that.
            command.append(state.checkedKey == key ? state.machine.answer?.run ?? "" : "")
            command.append(state.lastHeard?.duration(to: now).milliseconds ?? 0)
        }
        return (command, key)
    }

    private func take(_ result: Result<RESPValue, RequestFailure>, for key: KeyBytes?, _ generation: Int)
        -> Result<Void, any Error>
    {
        let now = clock.now
        return state.withLock { state in
            guard state.generation == generation else {
                return .failure(RequestFailure.notSent("the connection has ended"))
            }
            if let answer = (try? result.get()).flatMap(MarkAnswer.init) {
                state.machine.checked(answer, at: now)
                state.isChecked = true
                state.checkedKey = key
                state.lastHeard = nil
                return .success(())
            }
            state.machine.doubt()
            switch result {
            case .success(.error(let error)) where ["MOVED", "ASK", "TRYAGAIN"].contains(error.code):
                state.redirections += 1
                return .failure(Self.movedMark)
            case .success(.error(let error)): return .failure(error.insideScript)
            case .success:
                return .failure(RESPError(code: "ERR", message: "the answer is malformed; is there a proxy?"))
            // The request that waits for the check has not been sent.
            case .failure(.unanswered(let reason)): return .failure(RequestFailure.notSent(reason))
            case .failure(let failure): return .failure(failure)
            }
        }
    }
}
