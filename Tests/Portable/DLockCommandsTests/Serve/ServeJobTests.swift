import DistributedLocks
import DistributedLocksTesting
import Testing

@testable import DLockCommands

/// The requests `once`, `lead`, `status` and `connect` of `dlock serve`, which holds locks for a client process. `once`
/// grants a job's lock once in each slot (a period or a name), and records the run in the store as a mark. `lead`
/// campaigns: it waits for leadership, also through failures of the store.
///
/// `ServeScene` runs a session on an in-memory store with a manual clock. `story(of:)` lists the events of a request in
/// words, and `reaches` waits until they are exactly the given ones. `scene.rival` is another client of the same store.
struct ServeJobTests {
    private static let atLeastOnce = #""slot":"v1","guarantee":"at_least_once""#

    @Test func `A job runs once in each period, and is told which one`() async throws {
        let scene = ServeScene()
        scene.once(1, #""per_seconds":60"#)
        #expect(await scene.reaches("held", for: 1))
        scene.once(2, #""per_seconds":60"#)
        #expect(await scene.reaches("already_done", for: 2))
        #expect(scene.lastLine(of: 2).contains(#""state":"running""#))
        scene.release(1, .succeeded)
        #expect(await scene.reaches("held", "ended", for: 1))
        await scene.clock.advance(by: .seconds(60))
        scene.once(3, #""per_seconds":60"#)
        #expect(await scene.reaches("held", for: 3))
        let end = try #require(scene.grant(of: 1)?.periodEnd)
        #expect(scene.grant(of: 3)?.periodStart == end)
        #expect(scene.lastLine(of: 3).contains(#""period_start":"\#(end)""#))
        await scene.session.close()
    }

    /// Each row is the outcome that the client reports, what a later at-most-once request sees of that run (`nil` if
    /// the job runs again), and whether an at-least-once job runs again.
    @Test(
        arguments: [
            (.succeeded, #""exit_code":0"#, false), (.failed, "failed with exit code 1", true),
            (.notStarted, nil, true), (nil, "was interrupted", true),
        ] as [(RunOutcome?, String?, Bool)]
    )
    func `Each outcome of a job is recorded as in the library, under both guarantees`(
        _ outcome: RunOutcome?,
        _ atMostOnceRecord: String?,
        _ repeatsAtLeastOnce: Bool
    ) async throws {
        let scene = ServeScene()
        scene.once(1, #""slot":"v1""#)
        scene.once(2, Self.atLeastOnce, name: "other")
        for id: Int64 in [1, 2] {
            #expect(await scene.reaches("held", for: id))
            scene.release(id, outcome)
            // Only the first release counts.
            scene.release(id, .succeeded)
            #expect(await scene.reaches("held", "ended", for: id))
        }
        scene.once(3, #""slot":"v1""#)
        scene.once(4, Self.atLeastOnce, name: "other")
        let skip = outcome == .succeeded ? "already_done" : "job_failed"
        #expect(await scene.reaches(atMostOnceRecord == nil ? "held" : skip, for: 3))
        #expect(scene.lastLine(of: 3).contains(atMostOnceRecord ?? "tokens"))
        #expect(await scene.reaches(repeatsAtLeastOnce ? "held" : "already_done", for: 4))
        await scene.session.close()
    }

    @Test func `A release while the mark is written takes the mark back`() async throws {
        let scene = ServeScene()
        try scene.store.inject(.stalledReply, into: .writeNote)
        scene.once(1, #""slot":"v1""#)
        #expect(try await scene.clock.settle { try await scene.rival.lock("job").lastRun() != nil })
        scene.release(1)
        scene.store.resume()
        #expect(await scene.reaches("ended", for: 1))
        #expect(try await scene.rival.lock("job").lastRun() == nil)
        #expect(try await scene.holders(of: "job").isEmpty)
        await scene.session.close()
    }

    /// Without the wait, the second job would find the first one's mark, or its lock.
    @Test(arguments: [FaultyStore.Operation.writeNote, .release], [0, 3])
    func `A job waits until a withdrawn one has given back its slot`(_ slow: FaultyStore.Operation, timeout: Int)
        async throws
    {
        let scene = ServeScene()
        scene.once(1, #""slot":"v1""#)
        #expect(await scene.reaches("held", for: 1))
        try scene.store.inject(.stalledRequest, into: slow)
        scene.release(1, .notStarted)
        scene.once(2, #""slot":"v1","timeout_seconds":\#(timeout)"#)
        await scene.clock.advance(by: .milliseconds(500))
        #expect(scene.store.stalledCount == 1)
        #expect(scene.story(of: 2) == [])
        scene.store.resume()
        #expect(await scene.reaches("held", for: 2))
        await scene.session.close()
        #expect(scene.session.turns.isEmpty)
    }

    @Test func `A try waits for the release of a term`() async throws {
        let scene = ServeScene()
        scene.lead(1, name: "a")
        #expect(await scene.reaches("held", for: 1))
        try scene.store.inject(.stalledRequest, into: .release)
        scene.release(1)
        scene.acquire(2, #""names":["a"],"timeout_seconds":0"#)
        await scene.clock.advance(by: .milliseconds(500))
        #expect(scene.story(of: 2) == [])
        scene.store.resume()
        #expect(await scene.reaches("held", for: 2))
        await scene.session.close()
    }

    @Test func `A job that waits for its period delays no other request for its name`() async throws {
        let scene = ServeScene()
        scene.once(1, earlyJob(in: scene, timeout: 0))
        scene.acquire(2, #""names":["job"]"#)
        #expect(await scene.reaches("held", for: 2))
        #expect(await scene.reaches("waiting", for: 1))
        await scene.session.close()
    }

    @Test(arguments: [("", 35), (#","no_timeout":true"#, nil)] as [(String, Int?)])
    func `A due period waits one lease and 5 s by default`(_ fields: String, _ seconds: Int?) async throws {
        let scene = ServeScene()
        let holder = try await scene.rival.lock("job").acquire()
        scene.once(1, #""per_seconds":86400\#(fields)"#)
        await scene.clock.advance(by: .seconds(34))
        #expect(scene.story(of: 1) == [])
        await scene.clock.advance(by: .seconds(2))
        #expect(scene.story(of: 1) == (seconds == nil ? [] : ["timed_out"]))
        await holder.release()
        await scene.session.close()
    }

    @Test func `A failed period is in the history and the status, and can be repeated`() async throws {
        let scene = ServeScene()
        scene.once(1, #""each":"day""#)
        #expect(await scene.reaches("held", for: 1))
        scene.release(1, .failed)
        #expect(await scene.reaches("held", "ended", for: 1))
        scene.once(2, #""each":"day""#)
        scene.send(#"{"op":"history","id":3,"names":["job"]}"#)
        scene.send(#"{"op":"status","id":4,"names":["job"]}"#)
        #expect(await scene.reaches("already_done", for: 2))
        #expect(await scene.reaches("history", for: 3))
        #expect(await scene.reaches("status", for: 4))
        #expect(scene.lastLine(of: 2).contains(#""failed":true"#))
        #expect(scene.lastLine(of: 3).contains(#""exit_code":1"#))
        #expect(scene.lastLine(of: 4).contains(#""last_failure":{"#))
        let start = try #require(scene.grant(of: 1)?.periodStart)
        await scene.clock.advance(by: .seconds(86_400))
        scene.once(5, #""each":"day","rerun":true,"period":"\#(start)""#)
        #expect(await scene.reaches("held", for: 5))
        #expect(scene.grant(of: 5)?.periodStart == start)
        await scene.session.close()
    }

    @Test func `Work that has succeeded without its lock is reported as not recorded`() async throws {
        let scene = ServeScene(lifetime: .process)
        scene.once(1, Self.atLeastOnce)
        #expect(await scene.reaches("held", for: 1))
        _ = try await scene.rival.forceRelease("job")
        #expect(await scene.reaches("held", "lost revoked", "released", for: 1))
        scene.release(1, .succeeded)
        #expect(await scene.reaches("held", "lost revoked", "released", "not_recorded", for: 1))
        #expect(scene.lastLine(of: 1).contains("by force"))
        await scene.session.close()
    }

    @Test(arguments: [false, true])
    func `The mark of a success is retried through an outage, unless the session closes`(_ closes: Bool) async throws {
        let scene = ServeScene()
        scene.once(1, Self.atLeastOnce)
        #expect(await scene.reaches("held", for: 1))
        try scene.store.keepInjecting(.lostRequest, into: [.writeNote])
        scene.release(1, .succeeded)
        let closing = closes ? Task { await scene.session.close() } : nil
        await scene.clock.advance(by: .seconds(15))
        scene.store.heal()
        await scene.clock.advance(by: .seconds(15))
        #expect(scene.story(of: 1) == ["held", closes ? "not_recorded" : "ended"])
        if let closing { return await closing.value }
        #expect(try await scene.rival.lock("job").lastRun()?.end?.code == 0)
        await scene.session.close()
    }

    /// The fields of a daily job whose next period begins in 25 s.
    private func earlyJob(in scene: ServeScene, timeout: Int?) -> String {
        let start = scene.clock.wallClock.now.microseconds / 1_000_000 + 25
        return #""per_seconds":86400,"from_seconds":\#(start),"timeout_seconds":\#(timeout?.description ?? "null")"#
    }

    @Test func `A job waits for its period whatever its timeout, and the owner is told how long`() async throws {
        let scene = ServeScene()
        scene.once(1, earlyJob(in: scene, timeout: 1))
        await scene.clock.advance(by: .seconds(24))
        #expect(scene.lastLine(of: 1) == #"{"event":"waiting","id":1,"seconds":25}\#n"#)
        #expect(try await scene.holders(of: "job").isEmpty)
        await scene.clock.advance(by: .seconds(1))
        #expect(scene.story(of: 1) == ["waiting", "held"])
        await scene.session.close()
    }

    @Test func `A job that is withdrawn while it waits for its period leaves no mark`() async throws {
        let scene = ServeScene()
        scene.once(1, earlyJob(in: scene, timeout: 0))
        #expect(await scene.reaches("waiting", for: 1))
        scene.release(1, .notStarted)
        #expect(await scene.reaches("waiting", "ended", for: 1))
        #expect(scene.store.callCount(of: .writeNote) == 0)
        await scene.session.close()
    }

    @Test func `The wait for a period leaves a job its whole timeout for the lock`() async throws {
        let scene = ServeScene()
        let holder = try await scene.rival.lock("job").acquire()
        scene.once(1, earlyJob(in: scene, timeout: 20))
        await scene.clock.advance(by: .seconds(44))
        #expect(scene.story(of: 1) == ["waiting"])
        await scene.clock.advance(by: .seconds(2))
        #expect(scene.story(of: 1) == ["waiting", "timed_out"])
        await holder.release()
        await scene.session.close()
    }

    @Test func `A finished job is not lost because the store then does not answer`() async throws {
        let scene = ServeScene()
        scene.once(1, #""slot":"v1""#)
        scene.once(2, Self.atLeastOnce, name: "other")
        for id: Int64 in [1, 2] { #expect(await scene.reaches("held", for: id)) }
        scene.store.cutOff()
        for id: Int64 in [1, 2] { scene.release(id, .succeeded) }
        await scene.clock.advance(by: .seconds(45))
        #expect(scene.story(of: 1) == ["held", "ended"])
        #expect(scene.story(of: 2) == ["held", "not_recorded"])
        #expect(scene.warnings.count { $0.contains("\"job\" may not be recorded") } == 1)
        scene.store.reconnect()
        // The writes of the histories are still being retried, and closing may wait a second for one.
        async let closed: Void = scene.session.close()
        await scene.clock.advance(by: .seconds(30))
        await closed
    }

    @Test func `A finished job is lost if the store says that its lock is gone`() async throws {
        let scene = ServeScene()
        scene.once(1, #""slot":"v1""#)
        #expect(await scene.reaches("held", for: 1))
        try scene.store.inject(.stalledRequest, into: .writeNote)
        scene.release(1, .succeeded)
        #expect(await scene.clock.settle { scene.store.stalledCount == 1 })
        _ = try await scene.rival.forceRelease("job")
        scene.store.resume()
        #expect(await scene.reaches("held", "lost", for: 1))
        await scene.session.close()
    }

    @Test(arguments: [#""each":"day","zone":"Berlin""#, #""per_seconds":0"#, #""slot":"a\nb""#])
    func `A bad zone, period or slot is refused before the store is asked`(_ fields: String) async throws {
        let scene = ServeScene()
        scene.once(1, fields)
        #expect(await scene.reaches("invalid", for: 1))
        #expect(FaultyStore.Operation.allCases.allSatisfy { scene.store.callCount(of: $0) == 0 })
        await scene.session.close()
    }

    @Test func `A campaign outlasts a failing store, and follows the leader`() async throws {
        let scene = ServeScene()
        let leader = try await scene.rival.lock("scheduler").acquire()
        try scene.store.keepInjecting(.refusal(.storeFailed(store: "memory", reason: "full")), into: [.acquire])
        scene.lead(1, name: "scheduler")
        await scene.clock.advance(by: .seconds(5))
        #expect(scene.warnings.map { $0.contains("full") } == [true])
        scene.store.heal()
        await scene.clock.advance(by: .seconds(2))
        #expect(scene.story(of: 1) == [])
        await leader.release()
        #expect(await scene.reaches("held", for: 1))
        #expect(try #require(scene.grant(of: 1)?.tokens.first) > leader.fencingToken)
        await scene.session.close()
    }

    /// A denial is taken as temporary once the store has accepted this client, by whichever kind of request.
    @Test(arguments: [
        #""op":"connect""#, #""op":"status","names":["other"]"#,
        #""op":"acquire","names":["busy"],"timeout_seconds":0,"clock":0"#,
    ])
    func `After any accepted request, a campaign outlasts denials`(_ fields: String) async throws {
        let scene = ServeScene()
        let holder = try await scene.rival.lock("busy").acquire()
        scene.send(#"{"id":1,\#(fields)}"#)
        #expect(await scene.clock.settle { !scene.story(of: 1).isEmpty })
        try scene.store.inject(.refusal(.denied(store: "memory", reason: "no")), into: .acquire)
        scene.lead(2, name: "scheduler")
        await scene.clock.advance(by: .seconds(2))
        #expect(scene.story(of: 2) == ["held"])
        await holder.release()
        await scene.session.close()
    }

    @Test func `A status has its tokens as strings, and the last run`() async throws {
        let scene = ServeScene()
        scene.once(1, #""slot":"v1","label":"billing""#)
        #expect(await scene.reaches("held", for: 1))
        #expect(try await scene.rival.lock("job").lastRun()?.holder.label == "billing")
        scene.send(#"{"op":"status","id":2,"names":["job"]}"#)
        scene.send(#"{"op":"connect","id":3}"#)
        #expect(await scene.reaches("status", for: 2))
        #expect(await scene.reaches("ended", for: 3))
        let token = try #require(scene.grant(of: 1)?.tokens.first)
        #expect(scene.lastLine(of: 2).contains(#""token":"\#(token)""#))
        #expect(scene.lastLine(of: 2).contains(#""last_run":{"slot":"v1""#))
        await scene.session.close()
    }

    @Test func `A status whose last run cannot be read has its holders, and a warning`() async throws {
        let scene = ServeScene()
        let holder = try await scene.rival.lock("job").acquire()
        try scene.store.keepInjecting(.refusal(.denied(store: "memory", reason: "no")), into: [.note])
        scene.send(#"{"op":"status","id":1,"names":["job"]}"#)
        #expect(await scene.reaches("status", for: 1))
        #expect(scene.lastLine(of: 1).contains(#""token":"\#(holder.fencingToken)""#))
        #expect(scene.warnings.count == 1)
        await holder.release()
        await scene.session.close()
    }

    @Test(arguments: 0..<UInt64(12))
    func `Under random requests and faults, no period starts twice, one leads, and each id ends once`(seed: UInt64)
        async throws
    {
        var random = SeededGenerator(seed: seed)
        let scene = ServeScene()
        var rates = FaultRates()
        rates.lostRequests = 50
        rates.lostReplies = 50
        rates.delayedReplies = 100
        scene.store.injectAtRandom(rates, seed: seed)
        var open: [Int64] = []
        var jobs: [Int64] = []
        var candidates: [Int64] = []
        var notStarted: Set<Int64> = []
        let ids: Range<Int64> = 0..<120
        for id in ids {
            switch Int.random(in: 0..<7, using: &random) {
            case 0, 1, 2:
                let timeout = Int.random(in: 0...2, using: &random)
                scene.once(id, #""per_seconds":3,"ttl_seconds":3,"timeout_seconds":\#(timeout)"#)
                jobs.append(id)
            case 3:
                scene.once(id, #""per_seconds":3,"ttl_seconds":3,"guarantee":"at_least_once""#, name: "other")
            case 4:
                scene.lead(id, name: "scheduler")
                candidates.append(id)
            case 5:
                scene.send(#"{"op":"status","id":\#(id),"names":["job"]}"#)
            default:
                scene.send(#"{"op":"connect","id":\#(id)}"#)
            }
            open.append(id)
            if open.count > 3 {
                let released = open.remove(at: .random(in: open.indices, using: &random))
                let outcomes: [RunOutcome?] = RunOutcome.allCases + [nil]
                let outcome = outcomes[.random(in: outcomes.indices, using: &random)]
                if outcome == .notStarted { notStarted.insert(released) }
                scene.release(released, outcome)
            }
            await scene.clock.advance(by: .milliseconds(Int.random(in: 0...800, using: &random)))
            let leaders = candidates.filter { open.contains($0) && scene.isWithinDeadline($0) }
            #expect(leaders.count <= 1)
        }
        async let closed: Void = scene.session.close()
        await scene.clock.advance(by: .seconds(30))
        await closed
        let periods = jobs.filter { !notStarted.contains($0) }.compactMap { scene.grant(of: $0)?.periodStart }
        #expect(periods.count > 1)
        #expect(Set(periods).count == periods.count)
        #expect(candidates.contains { scene.grant(of: $0) != nil })
        try scene.expectOneEnd(ofEach: ids)
        #expect(scene.session.turns.isEmpty)
    }
}
