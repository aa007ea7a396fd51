import DistributedLocksTesting
import HistoryChecking

@testable import DistributedLocks
@testable import KubernetesLocks
@testable import NetworkTestSupport
@testable import TestSupport

/// Checks the promises of every store, and each write to a Lease. Here the clients enforce exclusion, so a write that
/// drops a holder too early is a violation even if no second holder follows.
final class KubernetesChecker: SimulationChecker {
    private unowned let simulation: KubernetesSimulation
    private let conditions: KubernetesConditions
    /// The stored records of the plain requests' locks.
    private var records: [String: LockRecord] = [:]
    /// The tokens that no longer promise anything, by the names of the locks.
    private var forgiven: [String: Set<FencingToken>] = [:]
    /// When each offer was stored.
    private var offers: [OwnerID: Int64] = [:]

    init(_ simulation: KubernetesSimulation) {
        self.simulation = simulation
        conditions = simulation.conditions
        super.init(simulation, isFIFO: conditions.troubles.isEmpty)
    }

    private var candidates: [GoCandidate] { simulation.foreigners.compactMap { $0 as? GoCandidate } }

    // MARK: Writes

    func stored(_ change: FakeLeases.Change) {
        simulation.note("stored \(change.name): \(Self.summary(of: change.after))")
        let name = change.name
        guard conditions.names.contains(name) else { return }
        let before = records[name] ?? LockRecord()
        let after = Annotation(of: change.after)?.record ?? LockRecord()
        records[name] = after
        recordLosses()
        for entry in before.holders where entry.isWorking && after[entry.owner]?.isWorking != true {
            if after.revoked.contains(entry.owner) { forgive(entry, of: name) }
            record(.expired(name: name, entry.token))
        }
        for entry in after.entries where before[entry.owner] == nil {
            if let user = simulation.users.first(where: { $0.owner == entry.owner }) {
                simulation.violate("\(user) had left the Lease, and is brought back")
            }
        }
        checkCandidates(change, isForced: after.revoked != before.revoked)
        checkOffers(before, after)
    }

    /// No write takes the Lease from a leader of client-go, or gives it to one while a user holds the lock.
    private func checkCandidates(_ change: FakeLeases.Change, isForced: Bool) {
        let identity = change.after["spec"]["holderIdentity"].string
        for candidate in candidates where candidate.name == change.name {
            if candidate.identity == identity, let user = holders.first(where: { relies($0, on: change.name) }) {
                simulation.violate("\(candidate.identity) leads while \(user) holds the lock")
            }
            guard candidate.identity != identity, candidate.isLeading else { continue }
            if !isForced { simulation.violate("\(change.name) is taken from \(candidate.identity), which leads") }
            candidate.abandon()
        }
    }

    private func relies(_ user: SimulatedUser, on name: String) -> Bool {
        guard user.name == name, user.isLive, let token = user.token else { return false }
        return forgiven[name]?.contains(token) != true
    }

    /// Without faults, an offer is accepted after an event, and not only after a heartbeat.
    private func checkOffers(_ before: LockRecord, _ after: LockRecord) {
        guard conditions.troubles.isEmpty, simulation.scene == nil else { return }
        for entry in after.holders where entry.state == .offered && offers[entry.owner] == nil {
            offers[entry.owner] = simulation.now
        }
        let limit = .milliseconds(500) + conditions.leaseTime / 15 + (conditions.webhook?.delay ?? .zero) * 4
        for entry in before.holders where entry.state == .offered && after[entry.owner]?.state != .offered {
            let time = Duration.nanoseconds(simulation.now - (offers.removeValue(forKey: entry.owner) ?? 0))
            if time > limit { simulation.violate("the offer to \(entry.owner) was open for \(time)") }
        }
    }

    private static func summary(of lease: JSON) -> String {
        let claims = Annotation(of: lease)?.record.entries.map { entry in
            "\(entry.holder.label ?? "")/\(entry.owner.description.prefix(4)) \(entry.state) \(entry.lifetime.shortText)"
        }
        return "\(claims?.joined(separator: ", ") ?? "deleted") (\(lease["spec"]["holderIdentity"].string ?? ""))"
    }

    // MARK: Lost data

    /// The servers are about to lose a Lease: what was granted until now promises nothing.
    func forgive(_ name: String) {
        recordLosses()
        dataIsLost()
        record(.orderLost)
        for entry in records[name]?.holders ?? [] { forgive(entry, of: name) }
        for candidate in candidates where candidate.name == name { candidate.abandon() }
    }

    /// The Leases are those of a backup now.
    func restored() {
        for name in conditions.names {
            records[name] = simulation.cluster.leases.objects[name].flatMap(Annotation.init(of:))?.record
        }
    }

    private func forgive(_ entry: RecordEntry, of name: String) {
        // A reader that is about to hear that it is the writer still knows its former token.
        let known = simulation.users.first { $0.owner == entry.owner }?.token
        for token in [entry.token, known ?? entry.token] where forgiven[name, default: []].insert(token).inserted {
            record(.revoked(name: name, token))
        }
    }

    // MARK: At the end

    override func ended(_ user: SimulatedUser) {
        guard !user.process.isStoreClosed, user.loss == nil, !conditions.has(.restores), let owner = user.owner else {
            return
        }
        if records[user.name]?[owner]?.state == .held { simulation.violate("\(user) is done, and its lock is left") }
    }

    /// The server expires nothing, so after a fault an entry may stay until the next write.
    override var remains: [String] {
        let now = simulation.cluster.time(on: 0)
        return conditions.names.flatMap { name in
            (records[name]?.entries ?? []).filter { entry in
                let mayStay = !conditions.troubles.isEmpty || entry.state == .deferred
                return !mayStay || now < (entry.stamp.time ?? now) + entry.lifetime
            }.map { "\($0.owner), \($0.state), of \(name)" }
        }
    }
}
