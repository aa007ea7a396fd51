import DistributedLocks
import DistributedLocksTesting
import Testing

@testable import DLockCommands

@Suite struct BenchRefereeTests {
    private let clock = ManualClock()
    private let referee: BenchReferee

    init() {
        referee = BenchReferee(clock: clock.leaseClock, seesQueue: true)
    }

    private func token(_ number: UInt64) -> FencingToken { FencingToken(rawValue: number) }

    @Test func `An orderly hand-over is measured without a violation`() {
        referee.asks(1)
        referee.begins(1, token: token(1))
        referee.asks(2)
        referee.isQueued(2)
        clock.jump(by: .seconds(1))
        referee.ends(1)
        clock.jump(by: .microseconds(70))
        referee.begins(2, token: token(2))
        let verdict = referee.verdict
        #expect(verdict.violations == 0)
        #expect(verdict.overtakings.isEmpty)
        #expect(verdict.latencies.count == 1)
        #expect(abs(verdict.latencies.maximumMicroseconds - 70) < 1)
    }

    @Test func `A release without a waiter is not a hand-over`() {
        referee.asks(1)
        referee.begins(1, token: token(1))
        referee.ends(1)
        referee.asks(2)
        referee.begins(2, token: token(2))
        #expect(referee.verdict.latencies.count == 0)
    }

    @Test func `Two holders at a time, and tokens that do not grow, are violations`() {
        referee.asks(1)
        referee.begins(1, token: token(5))
        referee.asks(2)
        referee.begins(2, token: token(6))
        #expect(referee.verdict.violations == 1)
        referee.ends(1)
        referee.ends(2)
        referee.asks(3)
        referee.begins(3, token: token(6))
        #expect(referee.verdict.violations == 2)
    }

    @Test func `A client overtakes only if it asked after the other was certainly queued`() {
        referee.asks(1)
        referee.asks(2)
        referee.isQueued(1)
        referee.begins(2, token: token(1))
        #expect(referee.verdict.overtakings.isEmpty)
        referee.ends(2)
        referee.asks(2)
        referee.begins(2, token: token(2))
        #expect(referee.verdict.overtakings == [BenchReferee.Overtaking(winner: 2, loser: 1): 1])
    }
}
