import Testing

@testable import DistributedLocks

/// The life of a lease, step by step: 30 s, renewed every 10 s, retried every second.
@Suite struct LeaseMachineTableTests {
    struct Step: Sendable {
        let seconds: Double
        let event: MachineEvent
        let effects: LeaseMachine.Effects
        let state: LeaseState

        init(_ seconds: Double, _ event: MachineEvent, _ effects: LeaseMachine.Effects, _ state: LeaseState) {
            self.seconds = seconds
            self.event = event
            self.effects = effects
            self.state = state
        }
    }

    struct Life: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let makeMachine: @Sendable () -> MachineDriver
        let steps: [Step]

        init(
            _ text: String,
            of machine: @autoclosure @escaping @Sendable () -> MachineDriver = MachineDriver(),
            _ steps: Step...
        ) {
            (testDescription, makeMachine, self.steps) = (text, machine, steps)
        }
    }

    static let over: LeaseMachine.Effects = [.giveBack, .announce]
    static let kept: LeaseMachine.Effects = [.giveBackLater, .announce]
    static let gone: LeaseMachine.Effects = [.gone, .announce]

    static let lives: [Life] = [
        Life(
            "renewed in time, then released",
            Step(9.7, .clock, [], .held),
            Step(9.8, .clock, .renew, .held),
            Step(10, .clock, [], .held),
            Step(10.1, .confirmed(until: 40), [], .held),
            Step(20.1, .clock, .renew, .held),
            Step(20.2, .confirmed(until: 50), [], .held),
            Step(21, .release, over, .released),
            Step(22, .release, [], .released),
            Step(60, .clock, [], .released)
        ),
        Life(
            "released before anything happened, and nothing afterwards counts",
            Step(1, .release, over, .released),
            Step(2, .confirmed(until: 90), [], .released),
            Step(3, .refused(.removed), [], .released),
            Step(4, .loss(.revoked), [], .released),
            Step(5, .close, [], .released),
            Step(6, .unknown, [], .released)
        ),
        Life(
            "a renewal fails, the next one works",
            Step(10, .clock, .renew, .held),
            Step(11, .unknown, .announce, .unconfirmed(until: .at(30))),
            Step(11.5, .clock, [], .unconfirmed(until: .at(30))),
            Step(12, .clock, .renew, .unconfirmed(until: .at(30))),
            Step(12.1, .confirmed(until: 42), .announce, .held)
        ),
        Life(
            "a renewal is not answered: overdue, retried, expired on time",
            Step(10, .clock, .renew, .held),
            Step(19.9, .clock, [], .held),
            Step(20, .clock, [.renew, .announce], .unconfirmed(until: .at(30))),
            Step(20.5, .clock, [], .unconfirmed(until: .at(30))),
            Step(21, .clock, .renew, .unconfirmed(until: .at(30))),
            Step(21.5, .unknown, [], .unconfirmed(until: .at(30))),
            Step(30, .clock, over, .lost(.expired)),
            Step(30.1, .confirmed(until: 60), [], .lost(.expired))
        ),
        Life(
            "a confirmation after the deadline does not bring it back, even before the timer",
            Step(10, .clock, .renew, .held),
            Step(30, .confirmed(until: 60), over, .lost(.expired)),
            Step(31, .confirmed(until: 60), [], .lost(.expired))
        ),
        Life(
            "a failure after the deadline ends it once",
            Step(10, .clock, .renew, .held),
            Step(30.5, .unknown, over, .lost(.expired)),
            Step(31, .clock, [], .lost(.expired))
        ),
        Life(
            "an answer after holdAtMost ends it once",
            of: MachineDriver(atMost: .seconds(15)),
            Step(10, .clock, .renew, .held),
            Step(11, .unknown, .announce, .unconfirmed(until: .at(30))),
            Step(15, .confirmed(until: 45), over, .lost(.heldTooLong)),
            Step(15, .clock, [], .lost(.heldTooLong))
        ),
        Life(
            "an old answer never shortens it",
            Step(10, .clock, .renew, .held),
            Step(20, .clock, [.renew, .announce], .unconfirmed(until: .at(30))),
            Step(21, .confirmed(until: 49), .announce, .held),
            Step(22, .confirmed(until: 39), [], .held),
            Step(40, .clock, .renew, .held),
            Step(49, .clock, over, .lost(.expired))
        ),
        Life(
            "refused: the store holds nothing, nothing is given back",
            Step(10, .clock, .renew, .held),
            Step(10.1, .refused(.removed), gone, .lost(.removed)),
            Step(11, .release, [], .lost(.removed))
        ),
        Life(
            "the store reports a loss",
            Step(1, .loss(.revoked), gone, .lost(.revoked)),
            Step(2, .loss(.sessionEnded), [], .lost(.revoked))
        ),
        Life("paused: the record is reported missing", Step(31, .loss(.removed), gone, .lost(.expired))),
        Life(
            "paused: a renewal is refused",
            Step(10, .clock, .renew, .held),
            Step(31, .refused(.removed), gone, .lost(.expired))
        ),
        Life(
            "closed while held",
            Step(1, .close, over, .lost(.closed)),
            Step(2, .close, [], .lost(.closed))
        ),
        Life(
            "holdAtMost ends a lease that is renewed",
            of: MachineDriver(atMost: .seconds(25)),
            Step(10, .clock, .renew, .held),
            Step(10.1, .confirmed(until: 40), [], .held),
            Step(25, .clock, over, .lost(.heldTooLong))
        ),
        Life(
            "holdAtMost ends a lease that does not expire",
            of: MachineDriver(validity: .unlimited, atMost: .seconds(5)),
            Step(4, .clock, [], .held),
            Step(5, .clock, over, .lost(.heldTooLong))
        ),
        Life(
            "a lease that does not expire stays",
            of: MachineDriver(validity: .unlimited),
            Step(1_000_000, .clock, [], .held),
            Step(1_000_001, .confirmed(until: 5), [], .held),
            Step(1_000_002, .release, over, .released)
        ),
        Life(
            "a store that stops expiring it is believed",
            Step(10, .clock, .renew, .held),
            Step(20, .clock, [.renew, .announce], .unconfirmed(until: .at(30))),
            Step(21, .confirmedForEver, .announce, .held),
            Step(1_000, .clock, [], .held)
        ),
        Life(
            "holdAtLeast: over for the user, renewed, given back on time, said once",
            of: MachineDriver(atLeast: .seconds(35)),
            Step(1, .release, .announce, .released),
            Step(2, .release, [], .released),
            Step(10, .clock, .renew, .released),
            Step(11, .unknown, [], .released),
            Step(12, .clock, .renew, .released),
            Step(12.1, .confirmed(until: 42), [], .released),
            Step(35, .clock, .giveBack, .released),
            Step(36, .clock, [], .released)
        ),
        Life(
            "holdAtLeast has passed already",
            of: MachineDriver(atLeast: .seconds(5)),
            Step(5, .release, over, .released)
        ),
        Life(
            "holdAtLeast, cut short by closing",
            of: MachineDriver(atLeast: .seconds(20)),
            Step(1, .release, .announce, .released),
            Step(2, .close, .giveBack, .released)
        ),
        Life(
            "holdAtLeast, lost meanwhile: the user's reason stays",
            of: MachineDriver(atLeast: .seconds(20)),
            Step(1, .release, .announce, .released),
            Step(2, .loss(.revoked), .gone, .released)
        ),
        Life(
            "holdAtLeast, expired meanwhile",
            of: MachineDriver(atLeast: .seconds(40)),
            Step(1, .release, .announce, .released),
            Step(10, .clock, .renew, .released),
            Step(30, .clock, .giveBack, .released)
        ),
        Life(
            "holdAtLeast on a store that keeps it: the store is asked to, and the lease ends",
            of: MachineDriver(atLeast: .seconds(35), storeKeeps: true),
            Step(1, .release, kept, .released),
            Step(2, .release, [], .released),
            Step(3, .close, [], .released),
            Step(10, .clock, [], .released),
            Step(35, .clock, [], .released)
        ),
        Life(
            "holdAtLeast on a store that keeps it, closed while held: kept for the rest",
            of: MachineDriver(atLeast: .seconds(20), storeKeeps: true),
            Step(1, .close, kept, .lost(.closed)),
            Step(2, .release, [], .lost(.closed))
        ),
        Life(
            "holdAtLeast has passed on a store that keeps it: given back at once",
            of: MachineDriver(atLeast: .seconds(5), storeKeeps: true),
            Step(5, .close, over, .lost(.closed))
        ),
        Life(
            "holdAtLeast on a store that keeps it, but the lease is lost: given back at once",
            of: MachineDriver(atLeast: .seconds(40), storeKeeps: true),
            Step(30, .release, over, .lost(.expired))
        ),
        Life(
            "holdAtLeast, closed before a caller got it: given back at once, and not kept",
            of: MachineDriver(atLeast: .seconds(20), storeKeeps: true, isHandedOut: false),
            Step(0, .close, over, .lost(.closed)),
            Step(0, .handOut, [], .lost(.closed))
        ),
        Life(
            "holdAtLeast, dropped before a caller got it: given back at once, and not kept",
            of: MachineDriver(atLeast: .seconds(20), isHandedOut: false),
            Step(0, .release, over, .released)
        ),
        Life(
            "released after the deadline: that was a loss",
            Step(30, .release, over, .lost(.expired))
        ),
        Life(
            "closed after the deadline: that was a loss",
            Step(31, .close, over, .lost(.expired))
        ),
        Life(
            "closed under a body: lost at once, but renewed until the body returns",
            Step(0, .beginBody, [], .held),
            Step(1, .close, .announce, .lost(.closed)),
            Step(10, .clock, .renew, .lost(.closed)),
            Step(10.1, .confirmed(until: 40), [], .lost(.closed)),
            Step(20.1, .clock, .renew, .lost(.closed)),
            Step(20.2, .unknown, [], .lost(.closed)),
            Step(20.3, .close, [], .lost(.closed)),
            Step(20.4, .endBody, .giveBack, .lost(.closed))
        ),
        Life(
            "closed under a body, and then released by force: nothing to give back",
            Step(0, .beginBody, [], .held),
            Step(1, .close, .announce, .lost(.closed)),
            Step(2, .loss(.revoked), .gone, .lost(.closed)),
            Step(3, .endBody, [], .lost(.closed))
        ),
        Life(
            "closed under a body: holdAtLeast counts when the body returns",
            of: MachineDriver(atLeast: .seconds(20), storeKeeps: true),
            Step(0, .beginBody, [], .held),
            Step(1, .close, .announce, .lost(.closed)),
            Step(2, .endBody, .giveBackLater, .lost(.closed))
        ),
        Life(
            "closed under a body: holdAtMost still takes the lock",
            of: MachineDriver(atMost: .seconds(5)),
            Step(0, .beginBody, [], .held),
            Step(1, .close, .announce, .lost(.closed)),
            Step(5, .clock, .giveBack, .lost(.closed)),
            Step(6, .endBody, [], .lost(.closed))
        ),
        Life(
            "expired under a body: not renewed, and given back only when the body returns",
            Step(0, .beginBody, [], .held),
            Step(30, .clock, .announce, .lost(.expired)),
            Step(31, .confirmed(until: 60), [], .lost(.expired)),
            Step(50, .clock, [], .lost(.expired)),
            Step(51, .endBody, .giveBack, .lost(.expired))
        ),
        Life(
            "expired under a body, and found when it returns",
            Step(0, .beginBody, [], .held),
            Step(30, .endBody, over, .lost(.expired))
        ),
        Life(
            "two bodies: only the end of the last one releases",
            Step(0, .beginBody, [], .held),
            Step(0, .beginBody, [], .held),
            Step(1, .release, [], .held),
            Step(2, .endBody, [], .held),
            Step(3, .endBody, over, .released)
        ),
    ]

    @Test(arguments: lives)
    func `Each life of the table has the expected states and effects`(_ life: Life) {
        let machine = life.makeMachine()
        for step in life.steps {
            let effects = machine.feed(step.event, at: .at(step.seconds))
            let place: Comment = "\(step.event) at \(step.seconds)"
            #expect(effects == step.effects, place)
            #expect(machine.state(at: step.seconds) == step.state, place)
        }
    }

    @Test func `The clock ends a lease even if its timer is late`() {
        let machine = MachineDriver(atMost: .seconds(20))
        #expect(machine.state(at: 19.999) == .held)
        #expect(machine.state(at: 20) == .lost(.heldTooLong))
        #expect(MachineDriver().state(at: 30) == .lost(.expired))
    }

    @Test func `An unanswered renewal shows before any timer`() {
        let machine = MachineDriver()
        machine.feed(.clock, at: .at(10))
        #expect(machine.state(at: 19.999) == .held)
        #expect(machine.state(at: 20) == .unconfirmed(until: .at(30)))
    }

    @Test func `A wake-up for a renewal may come early, one for a deadline not`() {
        let machine = MachineDriver()
        #expect(machine.nextWake == .at(10))
        #expect(machine.wakeSlack == .milliseconds(200))
        machine.feed(.clock, at: .at(10))
        #expect(machine.nextWake == .at(20))
        #expect(machine.wakeSlack == .zero)
        let limited = MachineDriver(atMost: .seconds(3))
        #expect(limited.nextWake == .at(3))
        #expect(limited.wakeSlack == .zero)
        #expect(MachineDriver(validity: .unlimited).nextWake == nil)
    }

    @Test func `A grant that was long under way is renewed in time for a second attempt`() {
        #expect(MachineDriver(validity: .until(.at(24))).nextWake == .at(4))
        // Never at once, or a slow store would be asked without a pause.
        #expect(MachineDriver(validity: .until(.at(12))).nextWake == .at(1))
        let machine = MachineDriver()
        machine.feed(.clock, at: .at(10))
        machine.feed(.confirmed(until: 40), at: .at(18))
        #expect(machine.nextWake == .at(20))
    }

    @Test func `The end of a lease is the earlier of its deadline and holdAtMost`() {
        #expect(MachineDriver().end == .at(30))
        #expect(MachineDriver(atMost: .seconds(7)).end == .at(7))
        #expect(MachineDriver(atMost: .seconds(70)).end == .at(30))
        #expect(MachineDriver(validity: .unlimited).end == nil)
        #expect(MachineDriver(validity: .unlimited, atMost: .seconds(7)).end == .at(7))
    }
}
