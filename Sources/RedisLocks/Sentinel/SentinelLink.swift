import DistributedLocks
import NetworkSupport
import Synchronization

/// The connection to one sentinel: asks it, and reports when it names another primary.
final class SentinelLink: Sendable {
    /// What a sentinel makes known between polls.
    enum News: Hashable, Sendable {
        /// It has changed its mind: this is the primary now.
        case switched(to: HostAddress)
        /// Something else has changed, or messages may have been missed: all sentinels have to be asked.
        case doubt
    }

    /// What a sentinel has said to the regular question.
    enum Answer: Hashable, Sendable {
        case silence
        /// `nil` if it watches no primary of that name.
        case names(HostAddress?)

        /// What this answer means after the one before it, for a client of the primary `trusted`.
        func news(after last: Answer?, trusted: HostAddress) -> News? {
            guard self != last ?? .names(trusted) else { return nil }
            // A sentinel that was silent may only be behind the others.
            guard case .names(let primary?) = self, primary != trusted, case .names? = last else { return .doubt }
            return .switched(to: primary)
        }
    }

    let name: ServerName
    private let primaryName: String
    private let configuration: RedisConfiguration
    private let clock: LeaseClock
    private let client: RedisClient
    private let state = Mutex<(last: Answer?, isAsking: Bool)>((nil, false))
    private let wasAsked = Atomic(false)
    private let firstGreeting = Latch<ServerProfile>()

    /// Makes a link that connects when it is first asked. `onNews` is called on the event loop.
    init(
        to name: ServerName,
        primaryName: String,
        _ configuration: RedisConfiguration,
        _ platform: ClientPlatform,
        onNews: @escaping @Sendable (News) -> Void
    ) {
        self.name = name
        self.primaryName = primaryName
        self.configuration = configuration
        clock = platform.clock
        let handlers = RedisClient.Handlers(
            onPush: { message in
                switch SentinelEvent(message, primaryName: primaryName) {
                case .primary(let primary): onNews(.switched(to: primary))
                case .peer: onNews(.doubt)
                case nil: break
                }
            },
            onConnect: { [firstGreeting] profile in
                guard firstGreeting.current == nil else { return onNews(.doubt) }
                firstGreeting.open(profile)
            }
        )
        client = RedisClient(configuration, to: [name], for: .sentinel, on: platform, handlers: handlers)
    }

    /// The connection, if there is one at this moment.
    var connection: RedisConnection? { client.current }

    func close() { client.close() }

    /// Asks for the primary alone, unless the last such question is still open.
    func check(trusted: HostAddress, until deadline: LeaseClock.Instant) async -> News? {
        let isFree = state.withLock { state in
            defer { state.isAsking = true }
            return !state.isAsking
        }
        guard isFree else { return nil }
        var answer = Answer.silence
        if let connection = client.current {
            let question = SentinelReport.question(primaryName: primaryName)
            do {
                let replies = try await replies(to: [question], on: connection, until: deadline)
                answer = .names(try SentinelReport.primary(in: replies[0]))
            } catch {
                // The poll that follows reports the reason.
            }
        }
        return state.withLock { state in
            defer { state = (answer, false) }
            return answer.news(after: state.last, trusted: trusted)
        }
    }

    /// Asks for all that the sentinel knows.
    func report(until deadline: LeaseClock.Instant) async -> Result<SentinelReport, ConnectionFailure> {
        var failure: ConnectionFailure
        do {
            let report = try await readReport(until: deadline)
            state.withLock { $0.last = $0.last ?? .names(report.primary ?? report.refusedPrimary) }
            return .success(report)
        } catch {
            let store = configuration.label
            // Another poll may have closed this link as needless.
            if case LockError.closed = error { return .failure(ConnectionFailure(.passing, "\(name): no answer")) }
            let lockError =
                (error as? RESPError)?.lockError(store: store, doing: "SENTINEL")
                ?? (error as? RequestFailure)?.lockError(store: store) ?? error as? LockError
            failure = ConnectionFailure(lockError ?? .unreachable(store: store, reason: "no answer"))
        }
        if failure.kind == .passing, client.isHopeless { failure.kind = .unusable }
        if failure.kind == .denied { failure.reason += " (see sentinel-user and sentinel-password-file)" }
        if !failure.reason.hasPrefix("\(name)") { failure.reason = "\(name): \(failure.reason)" }
        return .failure(failure)
    }

    private func readReport(until deadline: LeaseClock.Instant) async throws -> SentinelReport {
        // An answer must not be older than its poll. Only the first poll is certain to precede the greeting.
        let isFirst = !wasAsked.exchange(true, ordering: .relaxed)
        let connection = try await client.connection(.oneRound(until: deadline))
        if isFirst, let greeting = firstGreeting.current {
            return try SentinelReport(greeting.sentinelReplies, greeting.announcements)
        }
        let commands = SentinelReport.commands(primaryName: primaryName)
        let replies = try await replies(to: commands, on: connection, until: deadline)
        return try SentinelReport(replies, connection.announcements)
    }

    private func replies(
        to commands: [RedisCommand],
        on connection: RedisConnection,
        until deadline: LeaseClock.Instant
    ) async throws -> [RESPValue] {
        do {
            return try await connection.replies(to: commands, at: clock.now, until: deadline)
        } catch {
            // Not a pattern of the catch clause, which crashes Debian's Swift 6.2.
            if error == .overdue { client.abandon(connection) }
            throw error
        }
    }
}
