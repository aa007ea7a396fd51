import DistributedLocks
import TestSupport
import Testing

@testable import ServerSupport

/// Swift, `dlock`, Python and Deno share jobs and an election.
@Suite(.timeLimit(.minutes(20))) struct MixedJobTests {
    private typealias Contestants = [Contest.Language: PeerProcess]

    private static let longPeriod = Duration.seconds(1_000 * 86_400)

    /// The clients know no store, and the other two servers are slow to restart.
    @Test(arguments: sized([TestedStore.folder, .redis, .postgres], soak: TestedStore.allCases))
    func `Through a restart and kills, no period runs twice, and no two lead`(_ store: TestedStore) async throws {
        guard store != .folder else { return try await store.withURL { try await play(at: $0) {} } }
        try await store.withServer(ServerNeeds(isOwn: true, isDirect: true)) { server in
            var client = ClientOptions.patient
            client.lease = Contest.lease
            try await play(at: server.url(for: client)) { try await server.restart(keepingData: true) }
        }
    }

    private func play(at url: String, restart: () async throws -> Void) async throws {
        let longJobs = try await runLongJobs(at: url)
        let job = Contest(url: url, name: "job")
        let election = Contest(url: url, name: "election")
        let runners = try job.startAll(.job)
        let candidates = try election.startAll(.lead)
        try await waitForProgress(of: job, runners, and: election, candidates)

        try await restart()
        try await waitForProgress(of: job, runners, and: election, candidates)
        for longJob in longJobs { try await tryInAllLanguages(longJob) }

        job.makeRunsHang()
        async let leadersAreKilled: Void = killInTurn(candidates) { try election.log.steps.last?.label }
        try await killInTurn(runners) { try job.log.hangs.last }
        try await leadersAreKilled

        for contest in longJobs + [job] { #expect(try contest.log.repeatedRuns == []) }
        #expect(try job.log.runs.allSatisfy { $0.period.count == 1_000 })
        #expect(try election.log.stepsOfSecondLeaders == [])
    }

    /// Each language marks a job of its own, whose period outlasts the test.
    private func runLongJobs(at url: String) async throws -> [Contest] {
        var jobs: [Contest] = []
        for language in Contest.Language.allCases {
            var job = Contest(url: url, name: "long-\(language)")
            job.period = Self.longPeriod
            try await tryOnce(job, in: language)
            #expect(try job.log.runs.map(\.label) == [language.rawValue])
            jobs.append(job)
        }
        return jobs
    }

    private func tryInAllLanguages(_ job: Contest) async throws {
        for language in Contest.Language.allCases { try await tryOnce(job, in: language) }
    }

    /// On a busy machine, a lease can be lost before the run is marked.
    private func tryOnce(_ job: Contest, in language: Contest.Language) async throws {
        try await waitForSuccess(of: "a try in \(language)") { try await job.start(.once, in: language).finished() }
    }

    /// Waits for two more runs, and for more steps of a leader.
    private func waitForProgress(
        of job: Contest,
        _ runners: Contestants,
        and election: Contest,
        _ candidates: Contestants
    ) async throws {
        let runCount = try job.log.runs.count
        try await waitUntil("two runs", details: { errors(of: runners) }) { try job.log.runs.count >= runCount + 2 }
        let stepCount = try election.log.steps.count
        try await waitUntil("a leader", details: { errors(of: candidates) }) {
            try election.log.steps.count >= stepCount + 2
        }
    }

    /// Kills the contestant that is at work, and then each successor, until none is left.
    private func killInTurn(_ contestants: Contestants, atWork: @Sendable () throws -> String?) async throws {
        var alive = contestants
        for _ in contestants {
            var victim: PeerProcess?
            try await waitUntil("a successor among \(alive.keys)", details: { errors(of: contestants) }) {
                guard let language = try atWork().flatMap(Contest.Language.init) else { return false }
                victim = alive.removeValue(forKey: language)
                return victim != nil
            }
            try await victim?.kill()
        }
    }

    private func errors(of contestants: Contestants) -> String {
        contestants.map { "\($0): \($1.output.suffix(500)) \($1.errors.suffix(2_000))" }.joined(separator: "\n")
    }

    @Test(arguments: Contest.Language.allCases)
    func `The run of a killed program is interrupted, and has used up its period`(_ language: Contest.Language)
        async throws
    {
        try await ClientScene.with(.folder) { scene in
            var job = Contest(url: scene.url, name: "job")
            job.period = Self.longPeriod
            job.makeRunsHang()
            let runner = try job.start(.once, in: language)
            try await waitUntil("the run", details: { runner.errors }) { try !job.log.hangs.isEmpty }
            let lock = try scene.service.lock("job")
            #expect(try await lock.lastRun()?.isUnderWay == true)
            try await runner.kill()
            try await scene.takeTurn("job")
            let run = try #require(try await lock.lastRun())
            #expect(!run.isUnderWay && run.end == nil)
            #expect(try await lock.once(per: Self.longPeriod) { _ in "again" } == .alreadyDone(run))
        }
    }

    @Test func `The referee finds a repeated period and a second leader`() throws {
        let runs = try RefereeLog("ran a 0 10\nran b 20 30\nran c 10 20\nran d 25 35\nran e 0 1")
        #expect(runs.repeatedRuns.map(\.label) == ["d"])
        let terms = try RefereeLog("leads a 1\nleads b 2\nleads a 1\nleads b 2\nleads a 1\nleads c 2\nleads c 3\n")
        #expect(terms.stepsOfSecondLeaders == [.init(label: "a", term: 1), .init(label: "c", term: 2)])
    }

}
