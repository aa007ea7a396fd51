import DistributedLocks
import HistoryChecking
import Testing

@Suite struct HistoryCheckerTests {
    /// The broken promises of a history in which an event happens every second.
    private func check(_ kinds: [LockEvent.Kind]) -> [String] { check(LockPromises(), kinds) }

    /// The broken promises of a history in which an event happens every second.
    private func check(_ promises: LockPromises, _ kinds: [LockEvent.Kind]) -> [String] {
        var checker = HistoryChecker(promises)
        for (second, kind) in kinds.enumerated() { checker.take(LockEvent(kind, at: .seconds(second))) }
        checker.finish(at: .seconds(kinds.count))
        return checker.violations.map(\.description)
    }

    private func ask(
        _ id: Int,
        _ name: String = "a",
        _ mode: LockMode = .exclusive,
        process: String = "p",
        _ wait: LockEvent.Wait = .unlimited
    ) -> LockEvent.Kind {
        .asked(id, process: process, name: name, mode: mode, wait)
    }

    private func grant(_ id: Int, _ token: UInt64) -> LockEvent.Kind { .granted(id, FencingToken(rawValue: token)) }

    @Test func `A history without faults breaks no promise`() {
        let history: [LockEvent.Kind] = [
            ask(1), ask(2), ask(3, "b"), grant(1, 5), .queued(2), grant(3, 5), .releasing(1), grant(2, 7), .released(1),
            .lost(2, reason: "expired"), .expired(name: "a", FencingToken(rawValue: 7)), ask(4), grant(4, 8),
            ask(5, "a", .exclusive, .none), .denied(5, reason: "busy"), .releasing(4), .released(4), .releasing(3),
            .released(3),
            .faultsEnded,
        ]
        #expect(check(LockPromises(isFIFO: true, livenessLimit: .seconds(1)), history) == [])
    }

    @Test func `Two exclusive holders of a name break exclusion, and holders of two names do not`() {
        #expect(
            check([ask(1), ask(2), grant(1, 1), grant(2, 2)]) == ["exclusion: #2 is granted a while #1 holds it"]
        )
        #expect(check([ask(1), ask(2, "b"), grant(1, 1), grant(2, 2)]) == [])
    }

    @Test func `Shared holders exclude exclusive ones, and not each other`() {
        let readers = [ask(1, "a", .shared), ask(2, "a", .shared), grant(1, 1), grant(2, 2)]
        #expect(check(readers) == [])
        #expect(
            check(readers + [ask(3), grant(3, 3)]) == ["exclusion: #3 is granted a while #1 and 1 more hold it"]
        )
        #expect(
            check([ask(1), grant(1, 1), ask(2, "a", .shared), grant(2, 2)])
                == ["exclusion: #2 is granted a while #1 holds it"]
        )
    }

    @Test func `A writer that goes on as a reader lets readers in, and no other writer`() {
        let history = [ask(1), grant(1, 1), .downgrading(1), ask(2, "a", .shared), grant(2, 2)]
        #expect(check(history) == [])
        #expect(check(history + [ask(3), grant(3, 3)]).map { $0.prefix(9) } == ["exclusion"])
    }

    @Test func `A reader becomes the writer alone, with a token larger than all before`() {
        let readers = [ask(1, "a", .shared), ask(2, "a", .shared), grant(1, 1), grant(2, 2)]
        let upgrade = LockEvent.Kind.upgraded(1, FencingToken(rawValue: 3))
        #expect(check(readers + [upgrade]) == ["exclusion: #1 is granted a while #2 holds it"])
        #expect(check(readers + [.releasing(2), .released(2), upgrade]) == [])
        let old = LockEvent.Kind.upgraded(1, FencingToken(rawValue: 2))
        #expect(check(readers + [.releasing(2), .released(2), old]).map { $0.prefix(6) } == ["tokens"])
        let next = [ask(3, "a", .shared), grant(3, 4)]
        #expect(check(readers + [.releasing(2), .released(2), upgrade] + next).map { $0.prefix(9) } == ["exclusion"])
        #expect(check([ask(1, "a", .shared), upgrade]).first?.hasPrefix("answers") == true)
    }

    @Test func `No more claims hold a semaphore than it has permits`() {
        let mode = LockMode.permit(of: 2)
        let two = [ask(1, "a", mode), ask(2, "a", mode), ask(3, "a", mode), grant(1, 1), grant(2, 2)]
        #expect(check(two + [.releasing(1), grant(3, 3)]) == [])
        #expect(check(two + [grant(3, 3)]).map { $0.prefix(9) } == ["exclusion"])
    }

    @Test func `Tokens increase from holder to holder, also after a loss or a death`() {
        let first = [ask(1), grant(1, 5)]
        let ends: [[LockEvent.Kind]] = [
            [.releasing(1), .released(1)], [.lost(1, reason: "expired")], [.died(process: "p")],
        ]
        for end in ends {
            let next = [ask(2, "a", .exclusive, process: "q")]
            #expect(check(first + end + next + [grant(2, 6)]) == [])
            #expect(check(first + end + next + [grant(2, 5)]) == ["tokens: #2 has token 5 of a after 5"])
            #expect(check(first + end + next + [grant(2, 4)]) == ["tokens: #2 has token 4 of a after 5"])
        }
    }

    @Test func `Shared holders may hear of their grants in any order, but have tokens of their own`() {
        let readers = [ask(1, "a", .shared), ask(2, "a", .shared)]
        #expect(check(readers + [grant(1, 2), grant(2, 1)]) == [])
        #expect(
            check(readers + [grant(1, 2), grant(2, 2)])
                == ["tokens: #2 has token 2 of a, which another holder has"]
        )
    }

    @Test func `A claim that was queued before another one was asked for is served first, where order is promised`() {
        let overtaking = [ask(1), .queued(1), ask(2), grant(2, 1)]
        let text = "order: #2 is granted a before #1, which was queued before"
        let end: [LockEvent.Kind] = [.releasing(2), grant(1, 2)]
        #expect(check(LockPromises(isFIFO: true), overtaking + end) == [text])
        #expect(check(overtaking + end) == [])
        // The order of requests that were under way together is the store's, and a cancelled or limited wait may have
        // ended.
        let fair = LockPromises(isFIFO: true)
        #expect(check(fair, [ask(1), ask(2), .queued(1), grant(2, 1)] + end) == [])
        #expect(
            check(fair, [ask(1), .queued(1), .cancelling(1), ask(2), grant(2, 1), .denied(1, reason: "cancelled")])
                == []
        )
        let limited = ask(1, "a", .exclusive, .limited)
        #expect(check(fair, [limited, .queued(1), ask(2), grant(2, 1), .denied(1, reason: "timed out")]) == [])
        #expect(check(fair, [ask(1), .queued(1), .orderLost, ask(2), grant(2, 1)] + end) == [])
        let readers = [ask(1, "a", .shared), .queued(1), ask(2, "a", .shared), grant(2, 1), grant(1, 2)]
        #expect(check(fair, readers) == [])
    }

    @Test func `A holder must not rely on a lock that has ended in the server`() {
        let expired = LockEvent.Kind.expired(name: "a", FencingToken(rawValue: 5))
        let text = "loss: #1 relies on a, and token 5 has ended in the server"
        #expect(check([ask(1), grant(1, 5), expired]) == [text])
        #expect(check([ask(1), grant(1, 5), .expired(name: "a", FencingToken(rawValue: 4))]) == [])
        #expect(check([ask(1), grant(1, 5), .releasing(1), expired]) == [])
    }

    @Test func `A lock that is taken from its holder on purpose promises nothing more`() {
        let revoked = LockEvent.Kind.revoked(name: "a", FencingToken(rawValue: 5))
        let next = [ask(2), grant(2, 6)]
        #expect(check([ask(1), grant(1, 5), revoked] + next) == [])
        // Also if its user hears of the grant only then.
        #expect(check([ask(1), revoked] + next + [grant(1, 5)]) == [])
        #expect(check([ask(1)] + next + [grant(1, 5)]).count == 2)
    }

    @Test func `Each request is answered exactly once`() {
        #expect(check([ask(1)]) == ["answers: #1 on a was never answered"])
        #expect(check([ask(1), .died(process: "p")]) == [])
        #expect(
            check([ask(1), .denied(1, reason: "busy"), grant(1, 1)]) == ["answers: #1 is granted, and was not open"]
        )
        #expect(
            check([ask(1), grant(1, 1), .denied(1, reason: "busy")]) == ["answers: #1 is denied, and was not open"]
        )
        #expect(check([grant(1, 1)]) == ["answers: #1 is granted, and was not open"])
        #expect(check([ask(1), ask(1), grant(1, 1)]) == ["answers: #1 is requested twice"])
        #expect(check([.releasing(1)]) == ["answers: #1 ends, and was not held"])
        #expect(check([.released(1)]) == ["answers: #1 has been released, and was not held"])
    }

    @Test func `A waiter is served within the limit once faults have ended`() {
        var checker = HistoryChecker(LockPromises(livenessLimit: .seconds(10)))
        checker.take(LockEvent(ask(1), at: .seconds(1)))
        checker.checkLiveness(at: .seconds(100))
        checker.take(LockEvent(.faultsEnded, at: .seconds(100)))
        checker.checkLiveness(at: .seconds(110))
        #expect(checker.violations.isEmpty)
        checker.checkLiveness(at: .seconds(111))
        #expect(checker.violations.map(\.promise) == [.liveness])
    }

    /// The broken promises of a history with a time in seconds for each event; the dead may cost 15 s.
    private func checkVacancies(_ events: KeyValuePairs<Int, LockEvent.Kind>, until end: Int = 0) -> [String] {
        var promises = LockPromises()
        promises.vacancyLimit = .seconds(15)
        var checker = HistoryChecker(promises)
        for (second, kind) in events { checker.take(LockEvent(kind, at: .seconds(second))) }
        checker.checkLiveness(at: .seconds(end))
        return checker.violations.map(\.description)
    }

    @Test(arguments: [LockEvent.Kind.releasing(1), .lost(1, reason: "expired"), .died(process: "p")])
    func `The dead cost a waiter no more than the limit, from the end of the last holder`(_ end: LockEvent.Kind) {
        func violations(grantedAt time: Int) -> [String] {
            checkVacancies([
                0: ask(1), 0: grant(1, 1), 1: ask(2, process: "dead"), 2: ask(3, process: "q"),
                3: .died(process: "dead"), 3: .faultsEnded, 100: end, time: grant(3, 2),
            ])
        }
        #expect(violations(grantedAt: 115) == [])
        #expect(violations(grantedAt: 116) == ["liveness: #3 waits for a, which has had no holder for 16.0 seconds"])
    }

    @Test func `A vacancy counts after faults have ended, and while a request without a time limit waits`() {
        #expect(checkVacancies([0: ask(1)], until: 100) == [])
        #expect(checkVacancies([0: ask(1), 90: .faultsEnded], until: 100) == [])
        #expect(checkVacancies([0: .faultsEnded, 90: ask(1)], until: 100) == [])
        #expect(checkVacancies([0: .faultsEnded, 0: ask(1, "a", .exclusive, .limited)], until: 100) == [])
        #expect(checkVacancies([0: .faultsEnded, 0: ask(1), 0: grant(1, 1), 0: ask(2)], until: 100) == [])
        #expect(checkVacancies([0: .faultsEnded, 0: ask(1), 90: ask(2)], until: 100).count == 1)
    }

    @Test func `What remains is a violation`() {
        #expect(check([.remains("the key a")]) == ["remains: the key a remains"])
    }
}
