import DistributedLocks
import NetworkSupport
import Synchronization

/// The connection to one Redis sentinel: asks it for the primary, and reports when it names another one.
///
/// A change arrives as a Pub/Sub message, or shows in the regular ``check(trusted:until:)``. A reconnect is reported
/// too, since messages may have been missed. The caller polls all sentinels to decide which server is the primary.
final class SentinelLink: Sendable {
    /// A change that one sentinel reports between two polls of all sentinels.
    enum Notification: Hashable, Sendable {
        /// The sentinel names this server as the new primary.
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
        func notification(after last: Answer?, trusted: HostAddress) -> Notification? {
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
    private let firstHandshake = Latch<ServerProfile>()

    /// Makes a link that connects when it is first asked. `onNotification` is called on the event loop.
    init(
        to name: ServerName,
        primaryName: String,
        _ configuration: RedisConfiguration,
        _ platform: ClientPlatform,
        onNotification: @escaping @Sendable (Notification) -> Void
    ) {
        self.name = name
        self.primaryName = primaryName
        self.configuration = configuration
        clock = platform.clock
        let handlers = RedisClient.Handlers(
            onPush: { message in
                switch SentinelEvent(message, primaryName: primaryName) {
                case .primary(let primary): onNotification(.switched(to: primary))
                case .peer: onNotification(.doubt)
                case nil: break
                }
            },
            onConnect: { [firstHandshake] profile in
                guard firstHandshake.current == nil else { return onNotification(.doubt) }
                firstHandshake.open(profile)
            }
        )
        client = RedisClient(configuration, to: [name], for: .sentinel, on: platform, handlers: handlers)
    }

    /// The connection, if there is one at this moment.
    var connection: RedisConnection? { client.current }

    func close() { client.close() }

    /// Asks for the primary alone, unless the last such question is still open.
    func check(trusted: HostAddress, until deadline: LeaseClock.Instant) async -> Notification? {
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
            return answer.notification(after: state.last, trusted: trusted)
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
        // A `.passing` failure is a temporary one.
        if failure.kind == .passing, client.isHopeless { failure.kind = .unusable }
        if failure.kind == .denied { failure.reason += " (see sentinel-user and sentinel-password-file)" }
        if !failure.reason.hasPrefix("\(name)") { failure.reason = "\(name): \(failure.reason)" }
        return .failure(failure)
    }

    private func readReport(until deadline: LeaseClock.Instant) async throws -> SentinelReport {
        // A report must not be older than the poll that asks for it. So only the first poll, which is certain to
        // precede the handshake, may reuse the handshake's replies.
        let isFirst = !wasAsked.exchange(true, ordering: .relaxed)
        let connection = try await client.connection(.oneRound(until: deadline))
        if isFirst, let handshake = firstHandshake.current {
            return try SentinelReport(handshake.sentinelReplies, handshake.announcements)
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
