import DistributedLocksTesting
import HistoryChecking
import Workload

@testable import DistributedLocks
@testable import NetworkTestSupport
@testable import RedisLocks
@testable import RedisTestSupport
@testable import TestSupport

/// Looks whether promises hold at any moment of a simulation, and at its end: those of every store, and what the keys
/// of Redis have to show.
final class RedisChecker: SimulationChecker {
    /// What a server says of a lock.
    struct Seen: Equatable {
        /// The value of the key.
        let value: String
        let owner: String

        init(value: String) { (self.value, owner) = (value, String(decoding: value.utf8.prefix(32), as: UTF8.self)) }

        /// The token of the grant; `nil` for another program's lock.
        var token: FencingToken? { LockValue(value)?.token }
    }

    private unowned let simulation: RedisSimulation
    private let conditions: RedisConditions
    /// The names of the locks, and the quarters of their hash slots.
    private let locks: [(name: String, quarter: Int)]
    /// The holders of each lock that were seen last, and since when, by their owners.
    private var seen: [String: [String: (lock: Seen, since: Int64)]] = [:]
    /// Since when locks are free.
    private var freeSince: [String: Int64] = [:]
    /// Without troubles: the owner of the first waiter of each lock.
    private var firstWaiters: [String: String] = [:]
    /// For each lock at the last look: its primary, how often keys had changed there, and when the next key expires.
    private var seenStates: [(leader: Int, changes: Int, expiry: Int64)?]
    /// The tokens that no longer promise anything, by the names of the locks.
    private var forgiven: [String: Set<FencingToken>] = [:]
    /// Since when the locks of users belong to other owners or are free in the server, by the users' numbers.
    private var missing: [Int: Int64] = [:]
    /// The owners whose locks the server has had, and has no more.
    private var gone: Set<String> = []
    /// The owners whose locks may come back: readers and permits that had expired, and were still written down, when a
    /// clock was set back; those in a snapshot; and those of ``noteLateRequest(_:_:)``.
    private var revived: Set<String> = []
    /// The owners whose locks an emptied server has had. They still exclude the clients with a restart grace.
    private var forgotten: Set<String> = []
    /// When a server last lost locks in a way that the restart grace covers.
    private(set) var lastLoss: Int64?
    /// How many calls of a script have served several requests.
    private(set) var batches = 0

    init(_ simulation: RedisSimulation) {
        self.simulation = simulation
        conditions = simulation.conditions
        locks = conditions.names.map { ($0, FakeCluster.quarter(of: .init(word: $0))) }
        seenStates = locks.map { _ in nil }
        super.init(simulation, isFIFO: conditions.troubles.isEmpty)
    }

    // MARK: The server

    private func value(_ key: [UInt8], on server: FakeInstance) -> FakeValue? {
        simulation.redis.place(of: key, at: server).keyspace.peek(key)?.value
    }

    /// What a server knows of the holders of a lock.
    private func holders(of name: String, on server: FakeInstance) -> [Seen] {
        server.setClock()
        switch value(.init(word: name), on: server) {
        case nil: return []
        case .string(let value): return [Seen(value: value.wordText)]
        case .sortedSet: return sharers(of: name, on: server).filter { !$0.hasExpired }.map(\.lock)
        default: return [Seen(value: "")]
        }
    }

    /// The readers, or the holders of permits, that are written down: each expires by itself, and is removed by the
    /// next script.
    private func sharers(of name: String, on server: FakeInstance) -> [(lock: Seen, hasExpired: Bool)] {
        guard case .sortedSet(let set)? = value(.init(word: name), on: server) else { return [] }
        let texts = texts(of: name, on: server)
        return set.members.map { member in
            let text = texts?[.init(word: "held:") + member.name]?.wordText ?? member.name.wordText
            return (Seen(value: text), member.score < Double(server.wallMicroseconds / 1_000))
        }
    }

    private func texts(of name: String, on server: FakeInstance) -> FakeHash? {
        guard case .hash(let hash)? = value(Self.key(name, "clients"), on: server) else { return nil }
        return hash
    }

    private static func key(_ name: String, _ companion: String) -> [UInt8] {
        .init(word: "{\(name)}:dlock:\(companion)")
    }

    /// The owners in the queue for a lock.
    private func queue(_ name: String, on server: FakeInstance) -> [String] {
        server.setClock()
        guard case .sortedSet(let set)? = value(Self.key(name, "queue"), on: server) else { return [] }
        return set.members.map(\.name.wordText)
    }

    override var remains: [String] {
        conditions.names.flatMap { name -> [String] in
            guard let server = simulation.redis.leader(for: name) else { return ["no server"] }
            var found = queue(name, on: server).map { "\($0) in the queue for \(name)" }
            found += holders(of: name, on: server).map { "\(name) is \($0.value)" }
            let fields = texts(of: name, on: server)?.fields.map(\.name.wordText) ?? []
            // These fields describe the past, and stand for no claim.
            return found + fields.filter { !["mode", "limit", "passed"].contains($0) }.map { "\($0) of \(name)" }
        }
    }

    /// The name of a script that a command runs.
    static func scriptName(_ words: [[UInt8]]) -> String {
        let text = words[0].wordText == "EVAL" ? SHA1.ofScript(words[1]) : words[1].wordText
        return Script.all.first { $0.sha1 == text }?.name ?? String(words[1].wordText.prefix(40))
    }

    /// A server is about to carry out a command.
    func serving(_ words: [[UInt8]], _ connection: FakeConnection) {
        guard words.count > 3, words[0].wordText.hasPrefix("EVAL") else { return }
        let script = Self.scriptName(words)
        if ["acquire", "heartbeat", "free", "share"].contains(script) { noteLateRequest(words, connection) }
        if script == "free", words[2].wordNumber != 1 { batches += 1 }
        guard script == "force" else { return }
        let name = words[3].wordText
        for lock in holders(of: name, on: simulation.redis.instances[connection.server]) {
            if let token = lock.token { revoke(name, token) }
            // A reader that is about to hear that it is the writer still knows its former token.
            let user = self.holders.first { $0.ownerText == lock.owner }
            if let token = user?.token { revoke(name, token) }
        }
    }

    /// The limit that docs/internals/redis-protocol.md states: a connection that its client has left delivers a request
    /// after the slot has come back to its node. The client had no reason to connect there again, and so has not ended
    /// that connection.
    private func noteLateRequest(_ words: [[UInt8]], _ connection: FakeConnection) {
        guard connection.number <= simulation.redis.cluster.arrivals[FakeCluster.quarter(of: words[3])],
            !simulation.storeProcesses.contains(where: { $0.links.contains { $0.connection == connection.number } })
        else { return }
        revived.formUnion(gone.intersection(words.map(\.wordText)))
    }

    /// The server is about to lose what it knows of a lock: what was granted until now promises nothing.
    func forgive(_ name: String) {
        recordLosses()
        for server in simulation.redis.instances {
            for lock in holders(of: name, on: server) { if let token = lock.token { revoke(name, token) } }
        }
        for token in (seen[name] ?? [:]).values.compactMap(\.lock.token).sorted() { revoke(name, token) }
        for user in holders where user.name == name {
            if let token = user.token { revoke(name, token) }
        }
    }

    private func revoke(_ name: String, _ token: FencingToken) {
        guard forgiven[name, default: []].insert(token).inserted else { return }
        record(.revoked(name: name, token))
    }

    /// The clocks of the servers are about to be set back: who has expired, and is still written down, counts again for
    /// a while. That keeps others waiting, and breaks no promise.
    func clockIsSetBack() {
        for name in conditions.names {
            let server = simulation.redis.leader(for: name) ?? simulation.redis.instances[0]
            server.setClock()
            for (lock, hasExpired) in sharers(of: name, on: server) where hasExpired { revived.insert(lock.owner) }
        }
    }

    /// The servers are about to forget the order of their queues.
    func orderIsLost() { record(.orderLost) }

    /// The server is about to lose what it knows of all locks.
    func forgiveAll() {
        for name in conditions.names { forgive(name) }
        dataIsLost()
        record(.orderLost)
    }

    /// A server is about to lose all its data.
    func serverIsEmptied() {
        locksMayBeLost()
        if isGuarded { notesAreLost() }
    }

    private var isGuarded: Bool { conditions.restartGrace != nil || simulation.flaw == .noRestartGrace }

    /// A server may be about to lose locks, by a restart, a failover or an eviction. With a restart grace that excuses no
    /// second holder.
    func locksMayBeLost() {
        lastLoss = simulation.now
        guard isGuarded else { return forgiveAll() }
        for name in conditions.names {
            forgotten.formUnion((seen[name] ?? [:]).keys)
            for server in simulation.redis.instances { forgotten.formUnion(holders(of: name, on: server).map(\.owner)) }
        }
        record(.orderLost)
    }

    /// A server is about to lose all changes since a snapshot.
    func serverIsRolledBack(to snapshotTime: Int64) {
        take(.rolledBack(snapshotTime...simulation.now))
        serverIsEmptied()
    }

    /// The holders in a snapshot are back without a grant.
    func snapshotIsLoaded(on server: FakeInstance) {
        for name in conditions.names { revived.formUnion(holders(of: name, on: server).map(\.owner)) }
    }

    // MARK: Events

    /// Nothing of a claim remains, as its process says.
    override func ended(_ user: SimulatedUser) {
        guard !user.process.isStoreClosed, user.loss == nil, !conditions.isForgetful,
            let owner = user.owner, let server = simulation.redis.leader(for: user.name)
        else { return }
        if holders(of: user.name, on: server).contains(where: { $0.owner == owner.description }) {
            simulation.violate("\(user) is done, and its lock is left")
        }
    }

    /// A client of another kind relies on a lock from now on.
    func foreignerHolds(_ name: String) {
        recordLosses()
        if let user = holders.first(where: { $0.isLive && $0.name == name }), let token = user.token,
            forgiven[name]?.contains(token) != true, !forgotten.contains(user.ownerText ?? "")
        {
            simulation.violate("a foreigner holds \(name) while \(user) holds it")
        }
    }

    // MARK: At any moment

    override func look() {
        super.look()
        checkMissing()
        let redis = simulation.redis
        for (index, (name, quarter)) in locks.enumerated() {
            guard let server = redis.leader(ofQuarter: quarter), !server.isStalled else { continue }
            let last = seenStates[index] ?? (server.index, -1, .max)
            let isOld =
                server.index == last.leader && server.changes == last.changes
                && redis.cluster.migration == nil
                && server.wallMicroseconds / 1_000 < last.expiry
            if !isOld {
                server.setClock()
                seenStates[index] = (server.index, server.changes, nextExpiry(of: name, on: server))
                look(at: name, on: server, isSameServer: server.index == last.leader)
            }
            if conditions.troubles.isEmpty { checkPeace(name) }
        }
    }

    /// When the next key expires. ``checkPeace(_:)`` also needs the readers, which expire without a change of the key.
    private func nextExpiry(of name: String, on server: FakeInstance) -> Int64 {
        let next = server.keyspace.nextExpiry ?? .max
        guard conditions.troubles.isEmpty, case .sortedSet(let set)? = value(.init(word: name), on: server) else {
            return next
        }
        return set.members.map { Int64($0.score) }.reduce(next, min)
    }

    private func look(at name: String, on server: FakeInstance, isSameServer: Bool) {
        let (last, now) = (seen[name] ?? [:], simulation.now)
        let holders = holders(of: name, on: server)
        var present: [String: (lock: Seen, since: Int64)] = [:]
        for lock in holders { present[lock.owner] = (lock, last[lock.owner]?.since ?? now) }
        for (owner, (lock, _)) in last.sorted(by: { $0.key < $1.key }) where present[owner] == nil {
            if let value = LockValue(lock.value), value.state != .kept, !forgotten.contains(owner) {
                record(.expired(name: name, value.token))
            }
            gone.insert(owner)
        }
        for lock in holders where last[lock.owner] == nil && !revived.contains(lock.owner) {
            if isSameServer { checkListener(of: lock, name, on: server) }
            checkReturn(of: lock, name)
        }
        if Set(present.keys) != Set(last.keys) { checkForeigners(holders, name) }
        seen[name] = present
        freeSince[name] = holders.isEmpty ? freeSince[name] ?? now : nil
        if conditions.troubles.isEmpty { firstWaiters[name] = queue(name, on: server).first }
    }

    /// A holder whose lock the server has lost, for whatever reason, finds out within a lease.
    private func checkMissing() {
        for user in holders where user.isLive {
            guard let owner = user.ownerText, seen[user.name]?[owner] == nil else {
                if !missing.isEmpty { missing[user.number] = nil }
                continue
            }
            let since = missing[user.number] ?? simulation.now
            missing[user.number] = since
            if simulation.now - since > conditions.leaseTime.nanoseconds * 102 / 100 {
                simulation.violate("\(user) is held, and the server has not known of it for longer than a lease")
            }
        }
    }

    /// Where the server keeps its data, a lock that has ended is not brought back.
    private func checkReturn(of lock: Seen, _ name: String) {
        guard !conditions.isForgetful, gone.contains(lock.owner) else { return }
        if simulation.users.contains(where: { $0.ownerText == lock.owner }) {
            simulation.violate("\(name) is brought back for \(lock.owner)")
        }
    }

    /// Only a client that listens is granted a lock, unless its connection ends right then.
    private func checkListener(of lock: Seen, _ name: String, on server: FakeInstance) {
        guard !conditions.has(.requests), simulation.scene == nil, let value = LockValue(lock.value) else { return }
        let channel: [UInt8] = .init(word: "dlock:\(value.client.client)")
        let server = simulation.redis.place(of: .init(word: name), at: server)
        if !server.connections.values.contains(where: { $0.channels.contains(channel) }) {
            simulation.violate("\(name) is handed to \(lock.owner), whose client does not listen")
        }
    }

    /// A lock of another kind of client stays that client's for as long as it relies on it.
    private func checkForeigners(_ holders: [Seen], _ name: String) {
        guard !conditions.isForgetful else { return }
        for case let foreigner as RedisForeigner in simulation.foreigners
        where foreigner.name == name && !holders.contains(where: { $0.value == foreigner.value }) {
            if let end = foreigner.heldUntil, simulation.now < end {
                simulation.violate("\(name) is taken from a foreigner, who relies on it")
            }
        }
    }

    /// Without troubles a lock goes from user to user directly.
    private func checkPeace(_ name: String) {
        let limit = simulation.now - conditions.handOverLimit.nanoseconds
        // A scene cuts connections. If a waiter is skipped meanwhile, its return pauses the queue.
        let isPaused = simulation.scene != nil && firstWaiters[name] == String(repeating: "f", count: 32)
        let freeLimit = isPaused ? limit - Duration.seconds(3).nanoseconds : limit
        if let first = firstWaiters[name], let freeSince = freeSince[name], freeSince < freeLimit {
            simulation.violate("\(name) is free, and \(first) waits for it")
        }
        let grantLimit = limit - conditions.confirmationLimit.nanoseconds
        var suspects: [Seen] = []
        for (lock, since) in (seen[name] ?? [:]).values where since < grantLimit {
            if !holders.contains(where: { $0.ownerText == lock.owner }) { suspects.append(lock) }
        }
        for lock in suspects.sorted(by: { $0.owner < $1.owner }) {
            guard let value = LockValue(lock.value), value.state != .kept else { continue }
            let isUsed = simulation.users.contains { user in
                user.ownerText == lock.owner && (user.stage == .held || user.stage == .returning)
            }
            if !isUsed { simulation.violate("\(name) is held by \(lock.owner), for no user") }
        }
    }
}
