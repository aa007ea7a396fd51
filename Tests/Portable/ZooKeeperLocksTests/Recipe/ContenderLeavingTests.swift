import DistributedLocks
import NetworkSupport
import Testing

@testable import ZooKeeperLocks

@Suite struct ContenderLeavingTests {
    private typealias Script = ContenderScript

    private static let delete = Operation.delete(path: ContenderScript.path)
    private static let look = Operation.getData(path: "/app/" + ContenderScript.before)

    private static func holder(ahead: Int? = 0) -> Contention {
        let since = UnixTime(microseconds: 1_000_000)
        return Contention(holders: [Holder(label: "another program's lock (me)", waitingSince: since)], ahead: ahead)
    }

    @Test func `A claim that does not wait deletes its node, and names the holder`() {
        var script = Script(isImpatient: true)
        #expect(script.begin([Script.before, Script.node]) == .send([Self.look, Self.delete]))
        #expect(script.answer(.data(), .done()) == .left(Self.holder()))
        #expect(script.contender.own == nil && !script.contender.hasQueued)
    }

    @Test func `Of several in the way the first is looked at`() {
        var script = Script(isImpatient: true)
        let step = script.begin([Script.node, Script.before, "x-9-0000000005", "x-8-0000000006"])
        #expect(step == .send([Self.look, Self.delete]))
        #expect(script.answer(.data(), .done()) == .left(Self.holder(ahead: 2)))
    }

    @Test func `A claim that does not wait holds a free lock`() {
        var script = Script(isImpatient: true)
        #expect(script.begin() == Contender.holding)
    }

    @Test func `A holder that a leaving claim cannot look at is not named`() {
        for outcome in [Script.Outcome.lost, .error(.noAuth)] {
            var script = Script.listed(Script.before, Script.node, isImpatient: true)
            #expect(script.answer(outcome, .done()) == .left(Contention(ahead: 0)))
        }
    }

    @Test func `A waiter that has expired names the present holder`() {
        var script = Script.queued
        #expect(script.contender.outOfTime() == .send([Self.delete, Script.listing]))
        let step = script.answer(.done(), .children([Script.before, "x-9-0000000005"]))
        #expect(step == .send([Self.look]))
        #expect(script.answer(.data()) == .left(Self.holder(ahead: 1)))
    }

    @Test func `Out of time, and nothing more can be found out`() {
        for outcome in [Script.Outcome.lost, .error(.noNode), .children([]), .children([Script.node])] {
            #expect(Script.leaving.step(after: .done(), outcome) == .left(Self.holder()))
        }
        let describing = Script.leaving.after(.done(), .children([Script.before]))
        #expect(describing.step(after: .error(.noNode)) == .left(Self.holder()))
    }

    @Test func `The transactions tell the holder if the numbers do not`() {
        let step = Script.leaving.step(after: .done(), .children(["x-1-2147483647"]))
        #expect(step == .left(Self.holder()))
    }

    @Test func `A deletion that is lost is repeated, and may have happened`() {
        for failure in [RequestFailure.unanswered("gone"), .overdue, .notSent("no")] {
            var script = Script.listed(Script.before, Script.node, isImpatient: true)
            #expect(script.answer(.data(), .failure(failure)) == .send([Self.look, Self.delete]))
            #expect(script.contender.own != nil)
            #expect(script.answer(.data(), .error(.noNode)) == .left(Self.holder()))
        }
    }

    @Test func `A deletion that cannot be repeated`() {
        let cases: [(Script.Outcome, ClaimFailure)] = [
            (.failure(.cancelled), .request(.cancelled)), (.failure(.closed), .request(.closed)),
            (.error(.noAuth), .server(.noAuth)), (.error(.throttled), .server(.throttled)),
        ]
        for (outcome, failure) in cases {
            var script = Script.leaving
            #expect(script.answer(outcome, .children([])) == .failed(failure))
            #expect(script.contender.own != nil)
        }
    }

    @Test func `In another session the node is gone, or deleted all the same`() {
        let step = Script.leaving.step(after: .error(.noNode, session: 2), .children([], session: 2))
        #expect(step == .left(Self.holder()))
    }

    @Test func `A claim without a node leaves at once`() {
        var script = Script()
        #expect(script.contender.leave() == .left(Contention()))
    }

    @Test(arguments: [RequestFailure.cancelled, .closed])
    func `In every state a cancelled request ends it`(_ failure: RequestFailure) {
        // Each with the number of its requests.
        let scripts: [(Script, Int)] = [
            (.creating(), 2), (.makingDirectory, 3), (.searching(), 2),
            (Script.searching().after(.results(.done), .children([Script.node])), 2), (.woken, 1),
            (.listed(Script.node, "x-1-2147483647"), 2), (.listed(Script.before, Script.node), 2), (.confirming, 1),
            (.leaving, 2),
        ]
        for (script, count) in scripts {
            var contender = script.contender
            let step = contender.answered(Array(repeating: .failure(failure), count: count))
            #expect(step == .failed(.request(failure)), "\(script.contender.phase)")
        }
    }
}
