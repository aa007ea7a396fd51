import DistributedLocks
import NetworkSupport

/// What the settings of an ensemble mean for locks: a value without I/O.
struct EnsembleRules {
    private typealias Check = Finding.Check

    private static let session = Check(
        "session",
        why:
            "Holders survive an outage of a third of the session timeout. The locks of a dead machine last for all of it."
    )
    private static let ticks = Check(
        "ticks",
        why: "A session of less than two ticks can expire before its holder knows, and then two holders have one lock."
    )
    private static let quorum = Check(
        "quorum",
        why: "Locks work while more than half of the servers of one ensemble do."
    )
    /// The limit of servers that are not configured otherwise.
    private static let usualConnections = 60

    private let configuration: ZooKeeperConfiguration
    private let granted: Duration
    private let reports: [ServerReport]
    private let failedLogins: [FailedLogin]
    /// How many servers vote; `nil` if that is not known.
    private let voters: Int?

    /// Takes the session timeout that the servers have granted, their reports, the text of `/zookeeper/config`, and the
    /// servers that this client cannot use.
    init(
        _ configuration: ZooKeeperConfiguration,
        granted: Duration,
        _ reports: [ServerReport],
        members: String?,
        failedLogins: [FailedLogin] = []
    ) {
        self.configuration = configuration
        self.granted = granted
        self.reports = reports
        self.failedLogins = failedLogins
        voters = members.map { text in
            max(
                1,
                text.fields(separatedBy: "=").count { $0.key.hasPrefix("server.") && !$0.value.contains(":observer") }
            )
        }
    }

    var connection: Finding {
        let versions = Set(reports.compactMap(\.version)).sorted().joined(separator: " and ")
        let login = configuration.authentication == .sasl ? ", with a SASL login" : ""
        return Check.connection.ok("ZooKeeper \(versions.isEmpty ? "of an unknown version" : versions)\(login)")
    }

    /// Why no connection is possible, if servers answer and none of them serves; `nil` otherwise.
    static func lostQuorum(_ reports: [ServerReport]) -> Finding? {
        let answering = reports.filter { $0.state != nil }
        guard !answering.isEmpty, !answering.contains(where: \.isServing) else { return nil }
        let count = "\(answering.count) of \(reports.count) servers \(answering.count == 1 ? "answers" : "answer")"
        let state = answering.contains { $0.mode == "read-only" } ? "read-only" : "without a leader"
        let silent = reports.filter { $0.state == nil }.map(\.server.description).joined(separator: " and ")
        let start = silent.isEmpty ? "Start the servers that are down" : "Start \(silent)"
        return Check.connection.unfit(
            "no quorum: \(count), \(state)",
            remedy: "\(start), and check that the servers reach each other. During an election, retry in a moment."
        )
    }

    var findings: [Finding] { [session, ticks] + quorum + [connections] }

    private var session: Finding {
        let asked = configuration.sessionTimeout
        guard granted.shortText != asked.shortText else { return Self.session.ok("it lasts \(granted.shortText)") }
        let setting = granted < asked ? "raise maxSessionTimeout" : "lower minSessionTimeout"
        return Self.session.warning(
            "the servers grant \(granted.shortText), and not \(asked.shortText)",
            remedy: "Write session-timeout=\(granted.writtenText) into the URL, or \(setting) in the servers."
        )
    }

    private var ticks: Finding {
        guard let tick = numbers("tickTime").max().map({ Duration.milliseconds($0) }) else {
            return Self.ticks.withoutConf
        }
        let found = "a tick has \(tick.shortText), and the session \(granted.shortText)"
        guard granted < tick * 2 else { return Self.ticks.ok(found) }
        let needed = tick * 2
        let isCapped = numbers("maxSessionTimeout").contains { .milliseconds($0) < needed }
        let limit = isCapped ? " Raise maxSessionTimeout to as much in the servers." : ""
        return Self.ticks.unfit(
            found,
            remedy: "Write session-timeout=\(needed.writtenText) or more into the URL.\(limit)"
        )
    }

    private var connections: Finding {
        let limits = numbers("maxClientCnxns")
        guard !limits.isEmpty else { return Check.connections.withoutConf }
        guard let limit = limits.filter({ $0 > 0 }).min() else { return Check.connections.ok("there is no limit") }
        let found = "a server takes \(limit) from one address"
        return limit >= Self.usualConnections
            ? Check.connections.ok(found) : Check.connections.warning(found, remedy: "Raise maxClientCnxns.")
    }

    private var quorum: [Finding] {
        let heads = reports.filter { $0.mode == "standalone" || $0.mode == "leader" }
        guard heads.count < 2 else {
            let names = heads.map(\.server.description).joined(separator: " and ")
            let remedy = "Name the servers of one ensemble, each of them once."
            return [Self.quorum.unfit("\(names) each lead, or stand alone", remedy: remedy)]
        }
        var problems = reports.filter { !$0.isServing }.map {
            Self.quorum.warning(
                "\($0.server) does not serve",
                remedy: "Start it. If it has left the ensemble, remove it from the URL."
            )
        }
        problems += failedLogins.map(Self.warning(about:))
        guard let voters else {
            let remedy = "Give this client permission to read /zookeeper/config."
            return problems + [Self.quorum.unseen("the servers do not show how many they are", remedy: remedy)]
        }
        let serving = reports.map(\.voterCount).reduce(0, +)
        if voters == 2 {
            problems.append(Self.quorum.warning("two servers vote, and both are needed", remedy: "Run three."))
        } else if voters > 2, problems.isEmpty, serving < voters {
            // The others may be down, and then the next failure ends the quorum.
            let found = "the URL leads to \(serving) of \(voters) servers that vote"
            problems.append(Self.quorum.warning(found, remedy: "Name all of them, and start those that are down."))
        }
        let found =
            voters == 1
            ? "one server: locks pause while it is down"
            : "\(voters) servers vote, of which \((voters - 1) / 2) may fail"
        return problems.isEmpty ? [Self.quorum.ok(found)] : problems
    }

    private static func warning(about login: FailedLogin) -> Finding {
        guard case LockError.denied(_, let reason) = login.error else {
            let remedy = "Check its log and its limit of connections. During an election, retry in a moment."
            return quorum.warning("\(login.server) gives this client no session: \(login.error)", remedy: remedy)
        }
        return quorum.warning(
            "\(login.server) refuses the login: \(reason)",
            remedy: "Give all servers the same users and passwords. Until then, this client cannot fail over to it."
        )
    }

    private func numbers(_ setting: String) -> [Int32] {
        reports.compactMap { $0.settings[setting].flatMap { Int32($0) } }
    }
}

extension Finding.Check {
    fileprivate var withoutConf: Finding {
        unseen("the servers do not show it", remedy: "Add conf to 4lw.commands.whitelist in the servers.")
    }
}
