import Foundation
import TestSupport
import Testing

@testable import DistributedLocks

/// On macOS, a process that loses the race to create a file gets the error for a missing directory.
@Suite(.timeLimit(.minutes(10))) struct CreateRaceTests {
    @Test func `Processes that race for new locks all get their turns`() async throws {
        let race = Race(ofTestProcess: getpid())
        try race.prepare()
        defer { race.remove() }
        await withTaskGroup { group in
            for _ in 0..<Race.processes {
                group.addTask { await Self.raceInChildProcess() }
            }
        }
        let turns = try (0..<Race.rounds).map(race.turns)
        #expect(turns == Array(repeating: Race.processes, count: Race.rounds))
    }

    @Test func `Creating a file in a removed directory fails`() throws {
        let folder = TemporaryFolder()
        let directory = try Descriptor.open(folder.path, O_RDONLY | O_DIRECTORY)
        try #require(rmdir(folder.path) == 0)
        #expect(throws: PlatformErrno(code: ENOENT)) { try Descriptor.open("file", in: directory, O_RDWR | O_CREAT) }
    }

    private static func raceInChildProcess() async {
        await #expect(processExitsWith: .success) {
            try await Race(ofTestProcess: getppid()).takePart()
        }
    }
}

/// In each round, all processes wait for each other, and then count their turns under a lock that has no file yet.
struct Race {
    static let processes = 4
    static let rounds = 50

    private let folder: String

    /// The folder's name comes from a process id, since an exit test of Swift 6.2 cannot capture values.
    init(ofTestProcess pid: pid_t) {
        folder = "/tmp/dlocks-race-\(pid)"
    }

    private var arrivalsPath: String { "\(folder)/arrivals" }

    private func counterPath(of round: Int) -> String { "\(folder)/counter-\(round)" }

    func prepare() throws {
        remove()
        try #require(mkdir(folder, 0o700) == 0)
        try Data().write(to: URL(fileURLWithPath: arrivalsPath))
        for round in 0..<Self.rounds { try setTurns(0, of: round) }
    }

    func remove() {
        try? FileManager.default.removeItem(atPath: folder)
    }

    func turns(of round: Int) throws -> Int {
        try #require(Int(try String(contentsOfFile: counterPath(of: round), encoding: .utf8)))
    }

    private func setTurns(_ turns: Int, of round: Int) throws {
        try Data(String(turns).utf8).write(to: URL(fileURLWithPath: counterPath(of: round)))
    }

    func takePart() async throws {
        let arrivals = try Descriptor.open(arrivalsPath, O_WRONLY | O_APPEND)
        let locks = LockService(try FileStore(directory: "\(folder)/store"))
        for round in 0..<Self.rounds {
            try arrive(for: round, at: arrivals)
            // A failure does not end this process, since the others would wait for it.
            await #expect(throws: Never.self) {
                try await locks.lock(LockName("job-\(round)")).withLock { _ in
                    try setTurns(turns(of: round) + 1, of: round)
                }
            }
        }
        await locks.close()
    }

    /// Appends a byte, and blocks until all processes have done so. The pauses of `waitUntil` are too long for a race.
    private func arrive(for round: Int, at arrivals: Descriptor) throws {
        arrivals.write([0])
        let deadline = ContinuousClock.now + waitTimeout
        while try arrivals.attributes().st_size < (round + 1) * Self.processes {
            guard ContinuousClock.now < deadline else { throw TimedOut(what: "the other processes") }
            usleep(50)
        }
    }
}
