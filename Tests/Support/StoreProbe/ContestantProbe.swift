import DistributedLocks
import LockStores
import SystemCLibrary

/// What `ServerSupport/Clients/Peers/contestant.py` does, with the library's services.
struct ContestantProbe {
    private static let step = Duration.milliseconds(200)

    private let locks: LockService
    private let role: String
    private let name: String
    private let folder: String
    private let label: String
    private let period: Duration

    /// `words` are the role, the name, the folder, the label, and the milliseconds of the period and the lease.
    init(url: String, _ words: [String]) throws {
        role = words[0]
        name = words[1]
        folder = words[2]
        label = words[3]
        period = .milliseconds(Int64(words[4]) ?? 0)
        var configuration = LockConfiguration()
        configuration.ttl = .milliseconds(Int64(words[5]) ?? 0)
        locks = try LockService(url: url, configuration: configuration)
    }

    func run() async throws {
        Output.say("ready")
        switch role {
        case "once":
            try await locks.lock(name).once(per: period) { _, period in try await work(for: period) }
        case "job":
            try await PeriodicJobService(locks.lock(name), per: period) { _, period in try await work(for: period) }
                .run()
        default:
            try await LeaderService(locks.election(name, value: label)) { try await lead($0) }.run()
        }
        await locks.close()
    }

    private func work(for period: JobPeriod) async throws {
        record("ran \(label) \(period.start.microseconds / 1_000) \(period.end.microseconds / 1_000)")
        while access("\(folder)/hang", F_OK) == 0 {
            record("hangs \(label)")
            try await Task.sleep(for: Self.step)
        }
    }

    private func lead(_ leadership: Leadership) async throws {
        while true {
            record("leads \(label) \(leadership.term.rawValue)")
            try await Task.sleep(for: Self.step)
            try leadership.checkLeading()
        }
    }

    private func record(_ line: String) {
        let log = open("\(folder)/log", O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0o644)
        defer { close(log) }
        let bytes = Array((line + "\n").utf8)
        if write(log, bytes, bytes.count) != bytes.count { Output.exitWithFailure() }
    }
}
