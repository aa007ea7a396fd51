import DistributedLocks
import NetworkSupport

/// The first commands on a connection, and what their replies mean.
///
/// All of them leave in one write, so that opening a connection costs one round trip.
struct Handshake: Sendable {
    let configuration: RedisConfiguration
    let purpose: ConnectionPurpose
    /// The last connection of the client, if it may still be open in a server.
    let former: ServerConnection?
    /// The check of the server for lost locks; see mark.lua.
    let check: RedisCommand?
    /// The password as it is now, if there are credentials.
    let password: String?

    /// Reads the password.
    ///
    /// - Throws: `LockError.unreachable` if that cannot be done at the moment.
    init(
        configuration: RedisConfiguration,
        purpose: ConnectionPurpose,
        former: ServerConnection? = nil,
        check: RedisCommand? = nil
    )
        throws(LockError)
    {
        self.configuration = configuration
        self.purpose = purpose
        self.former = former
        self.check = check
        do throws(LockError) {
            password = try configuration.credentials?.secret.current()
        } catch {
            throw .unreachable(store: configuration.label, reason: "\(error)")
        }
    }

    /// One command, and what it is for.
    enum Step: Hashable, Sendable {
        /// Chooses version 3 of the protocol, authenticates, and sets the name of the connection.
        case hello
        /// Chooses the database.
        case select
        /// Ends the last connection in the server: a request that is still under way there must not be carried out
        /// after the requests of this connection.
        case endFormer
        /// Asks for the server's name for this connection.
        case identifyConnection
        /// Turns client-side caching on, for the keys that a request names. With NOLOOP the server would not report the
        /// keys that it evicts to make room for our own requests.
        case track
        /// Listens to our channel.
        case subscribe
        /// Finds out now, and not when a lock is handed over, that this user may not publish.
        case probe
        /// Asks whether other servers take writes for the same keys (Active-Active).
        case identifyRegions
        /// Checks the server for lost locks. It follows `track`, so that no flush falls in between.
        case check
        /// Listens to a channel of a sentinel that the client can do without.
        case listen(String)
        /// Asks for a part of a sentinel's report. It follows the subscriptions, so that no change falls in between.
        case askSentinel(SentinelReport.Part, primaryName: String)
        /// Asks for the replication group of the server, where the URL names several hosts.
        case identifyGroup
        /// Asks a node of a cluster for its slot map.
        case readSlots
    }

    /// What to do, in this order.
    var steps: [Step] {
        var steps: [Step] = [.hello]
        if configuration.database != 0 { steps.append(.select) }
        if former != nil { steps.append(.endFormer) }
        switch purpose {
        case .scripts: steps += [.identifyConnection, .track, .subscribe, .probe, .identifyRegions]
        case .sentinel: steps += [.subscribe] + ConnectionPurpose.optionalChannels.map(Step.listen) + questions
        case .slotMap: steps.append(.readSlots)
        case .commands, .inspection: break
        }
        if configuration.namesGroup { steps.append(.identifyGroup) }
        if check != nil { steps.append(.check) }
        return steps
    }

    private var questions: [Step] {
        guard let name = configuration.topology.sentinels?.primaryName else { return [] }
        return SentinelReport.Part.allCases.map { .askSentinel($0, primaryName: name) }
    }

    /// The command of a step.
    func command(_ step: Step) -> RedisCommand {
        let channel = purpose.channel ?? ""
        return switch step {
        case .hello: hello
        case .select: RedisCommand("SELECT", "\(configuration.database)")
        case .endFormer: RedisCommand("CLIENT", "KILL", "ID", "\(former?.id ?? 0)", "ADDR", former?.address ?? "")
        case .identifyConnection: RedisCommand("CLIENT", "INFO")
        case .track: RedisCommand("CLIENT", "TRACKING", "ON", "OPTIN")
        case .subscribe: RedisCommand("SUBSCRIBE", channel)
        case .probe: RedisCommand("PUBLISH", channel, "hello")
        case .identifyRegions: RedisCommand("INFO", "crdt")
        case .check: check ?? RedisCommand("PING")
        case .listen(let channel): RedisCommand("SUBSCRIBE", channel)
        case .askSentinel(let part, let name): part.command(primaryName: name)
        case .identifyGroup: RedisCommand("INFO", "replication")
        case .readSlots: RedisCommand("CLUSTER", "SLOTS")
        }
    }

    private var hello: RedisCommand {
        guard let password else { return RedisCommand("HELLO", "3", "SETNAME", configuration.clientName) }
        let user = configuration.credentials?.user ?? "default"
        return RedisCommand("HELLO", "3", "AUTH", user, password, "SETNAME", configuration.clientName)
    }

    /// Reads the replies.
    ///
    /// - Parameter replies: One for each of ``steps``.
    /// - Returns: What is known of the server.
    /// - Throws: `LockError` if locks cannot be kept there.
    func evaluate(_ replies: [RESPValue]) throws(LockError) -> ServerProfile {
        var profile = ServerProfile()
        for (step, reply) in zip(steps, replies) {
            switch (step, reply) {
            case (.hello, .error(let error)): throw refusal(of: error)
            case (.hello, _):
                profile = ServerProfile(hello: reply)
                try validate(profile)
            // The former connection may still have a request on its way, which would hold a lock up for a lease.
            case (.endFormer, .error(let error)) where error.isTransient:
                throw error.lockError(store: configuration.label, doing: "\(step)")
            // It is no reason to refuse a server that its user lacks the right to do that.
            case (.endFormer, _): break
            case (.identifyConnection, _): profile.connection = reply.text.flatMap { ServerConnection(info: $0) }
            case (.askSentinel, _): profile.sentinelReplies.append(reply)
            case (.track, .error), (.listen, _): break
            case (.identifyRegions, _): try refuseActiveActive(reply)
            // Releases and renewals must work although the check fails.
            case (.check, _): profile.check = reply
            // A full Redis 8.8 refuses subscriptions, and still has to take releases and renewals.
            case (.subscribe, .error(let error)) where error.code == "OOM": profile.lacksSubscription = true
            case (.probe, .error(let error)) where error.code == "OOM": break
            case (.subscribe, .error(let error)) where error.code == "NOPERM",
                (.probe, .error(let error)) where error.code == "NOPERM":
                throw error.lockError(store: configuration.label, doing: "\(step) (needs \(channelRights))")
            case (.track, _): profile.tracksKeys = true
            // A user may lack the right to INFO. Then the group of the server stays unknown.
            case (.identifyGroup, _): profile.identity = reply.text.flatMap { ReplicationIdentity(info: $0) }
            case (_, .error(let error)): throw error.lockError(store: configuration.label, doing: "\(step)")
            case (.readSlots, _): (profile.slots, profile.identity) = (reply, ReplicationIdentity(slots: reply))
            default: break
            }
        }
        return profile
    }

    private var channelRights: String {
        purpose == .sentinel ? "+subscribe &+switch-master" : "+subscribe +publish &\(configuration.keyPrefix)dlock:*"
    }

    private func refuseActiveActive(_ info: RESPValue) throws(LockError) {
        guard ServerFacts(info: info).isActiveActive else { return }
        let feature =
            "locks: it is Active-Active, so each region would grant the same lock; use a database with one primary"
        throw .unsupported(store: configuration.label, feature: feature)
    }

    private func validate(_ profile: ServerProfile) throws(LockError) {
        let mode = purpose.mode(in: configuration.topology)
        if let reason = profile.objection(expecting: mode) {
            throw .unsupported(store: configuration.label, feature: "this server: \(reason)")
        }
        if refusesAsReplica(profile) {
            throw .unreachable(store: configuration.label, reason: "it is a read-only replica")
        }
    }

    /// A replica in a cluster is accepted: it redirects to its primary.
    func refusesAsReplica(_ profile: ServerProfile) -> Bool {
        profile.isReplica && purpose.mode(in: configuration.topology) == .standalone && purpose != .inspection
    }

    private func refusal(of error: RESPError) -> LockError {
        if error.code == "NOPROTO" || error.message.lowercased().hasPrefix("unknown command") {
            let feature = """
                this server: it does not know HELLO 3, which chooses RESP3; Redis 6.2, Valkey or later is needed, and a proxy in \
                between that knows HELLO, or none
                """
            return .unsupported(store: configuration.label, feature: feature)
        }
        // Some servers and proxies repeat a command that they refuse.
        if let password, error.repeats(password) {
            let text = "refused; its message is not shown, since it has the password in it"
            return RESPError(code: error.code, message: text).lockError(store: configuration.label, doing: "HELLO")
        }
        return error.lockError(store: configuration.label, doing: "HELLO")
    }
}
