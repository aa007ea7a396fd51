import SystemCLibrary
import Testing

@testable import DLockCommands

@Suite struct ChildMachineTests {
    /// One step of a scenario: an event, and the actions it has to cause.
    struct Step: Sendable {
        let event: ChildMachine.Event
        let actions: [ChildMachine.Effect]

        init(_ event: ChildMachine.Event, _ actions: ChildMachine.Effect...) {
            self.event = event
            self.actions = actions
        }
    }

    /// A run from its launch on.
    struct Scenario: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let hasTerminal: Bool
        let isOnTerminal: Bool
        let steps: [Step]

        init(_ description: String, hasTerminal: Bool = false, isOnTerminal: Bool = true, _ steps: Step...) {
            testDescription = description
            self.hasTerminal = hasTerminal
            self.isOnTerminal = isOnTerminal
            self.steps = steps
        }
    }

    @Test(arguments: scenarios)
    func `The machine reacts as documented`(_ scenario: Scenario) {
        var machine = ChildMachine(hasTerminal: scenario.hasTerminal, isOnTerminal: scenario.isOnTerminal)
        for (index, step) in scenario.steps.enumerated() {
            #expect(machine.handle(step.event) == step.actions, "step \(index): \(step.event)")
        }
    }

    @Test(arguments: [SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGTSTP, SIGCONT, SIGWINCH])
    func `Every other signal is passed on unchanged`(signal: Int32) {
        var machine = ChildMachine(hasTerminal: false, isOnTerminal: true)
        #expect(machine.handle(.received(signal)) == [.send(signal)])
    }
}

extension ChildMachineTests {
    static let endings = [
        Scenario(
            "an end is final",
            Step(.ended(.exited(3)), .finish(.exited(3))),
            Step(.received(SIGTERM)),
            Step(.ordered(.kill)),
            Step(.ended(.exited(4)))
        ),
        Scenario(
            "the terminal is taken back with its modes left as the child set them",
            hasTerminal: true,
            Step(.ended(.exited(0)), .takeTerminal(restoringModes: false), .finish(.exited(0)))
        ),
        Scenario(
            "the modes are restored if a signal killed the child",
            hasTerminal: true,
            Step(.ended(.signalled(SIGSEGV)), .limitGroup, .awaitGroup),
            Step(.groupEnded, .takeTerminal(restoringModes: true), .finish(.signalled(SIGSEGV)))
        ),
        Scenario(
            "the workers of a shell whose foreground job has crashed are asked to end",
            Step(.ended(.exited(128 + SIGABRT)), .limitGroup, .awaitGroup),
            Step(.groupLingers, .askGroup),
            Step(.groupEnded, .finish(.exited(128 + SIGABRT)))
        ),
        Scenario("an exit code above those of signals is no crash", Step(.ended(.exited(255)), .finish(.exited(255)))),
        Scenario(
            "a command that was asked to end is waited for with its whole group",
            Step(.received(SIGTERM), .send(SIGTERM)),
            Step(.ended(.exited(0)), .limitGroup, .awaitGroup),
            Step(.received(SIGTSTP)),
            Step(.received(SIGINT), .send(SIGINT)),
            Step(.received(SIGCONT), .send(SIGCONT)),
            Step(.groupEnded, .finish(.exited(0))),
            Step(.groupLimitReached)
        ),
        Scenario(
            "what is left of a group is killed when it has had its time, once",
            Step(.received(SIGINT), .send(SIGINT)),
            Step(.ended(.exited(0)), .limitGroup, .awaitGroup),
            Step(.groupLimitReached, .send(SIGKILL)),
            Step(.groupLimitReached),
            Step(.groupEnded, .finish(.exited(0)))
        ),
        Scenario(
            "the terminal stays with the group until it has ended",
            hasTerminal: true,
            Step(.ended(.signalled(SIGINT)), .limitGroup, .awaitGroup),
            Step(.groupEnded, .takeTerminal(restoringModes: true), .finish(.signalled(SIGINT)))
        ),
        Scenario(
            "a shell whose foreground job was killed is taken for killed",
            Step(.ended(.exited(143)), .limitGroup, .awaitGroup),
            Step(.groupEnded, .finish(.exited(143)))
        ),
        Scenario(
            "a group whose leader was killed alone is asked to end",
            Step(.ended(.signalled(SIGKILL)), .limitGroup, .awaitGroup),
            Step(.groupLingers, .askGroup),
            Step(.groupLimitReached, .send(SIGKILL)),
            Step(.groupEnded, .finish(.signalled(SIGKILL)))
        ),
        Scenario(
            "a group that has been asked is not asked again",
            Step(.received(SIGTERM), .send(SIGTERM)),
            Step(.ended(.signalled(SIGTERM)), .limitGroup, .awaitGroup),
            Step(.groupLingers)
        ),
        Scenario(
            "the terminal has asked the whole group",
            Step(.ended(.signalled(SIGINT)), .limitGroup, .awaitGroup),
            Step(.groupLingers)
        ),
        Scenario(
            "an order that comes while the group ends is carried out",
            Step(.received(SIGTERM), .send(SIGTERM)),
            Step(.ended(.exited(0)), .limitGroup, .awaitGroup),
            Step(.ordered(.terminate), .send(SIGTERM), .send(SIGCONT)),
            Step(.ordered(.kill), .send(SIGKILL)),
            Step(.groupLimitReached),
            Step(.groupEnded, .finish(.exited(0)))
        ),
        Scenario(
            "the programs of a script keep their time until the order to kill",
            Step(.ordered(.terminate), .send(SIGTERM), .send(SIGCONT)),
            Step(.ended(.signalled(SIGTERM)), .limitGrace, .awaitGroup),
            Step(.ordered(.kill), .send(SIGKILL)),
            Step(.groupLimitReached),
            Step(.groupEnded, .finish(.signalled(SIGTERM)))
        ),
        Scenario(
            "the programs of a script are killed even if that order never comes",
            Step(.ordered(.terminate), .send(SIGTERM), .send(SIGCONT)),
            Step(.ended(.signalled(SIGTERM)), .limitGrace, .awaitGroup),
            Step(.groupLimitReached, .send(SIGKILL))
        ),
        Scenario(
            "a signal that asks for something else keeps nothing",
            Step(.received(SIGUSR1), .send(SIGUSR1)),
            Step(.ended(.exited(0)), .finish(.exited(0)))
        ),
        Scenario(
            "a notice goes to the command alone, and to none that has to end",
            Step(.ordered(.notify(SIGUSR1)), .sendToCommand(SIGUSR1)),
            Step(.ordered(.terminate), .send(SIGTERM), .send(SIGCONT)),
            Step(.ordered(.notify(SIGUSR1))),
            Step(.ended(.exited(0)), .limitGrace, .awaitGroup),
            Step(.ordered(.notify(SIGUSR1)))
        ),
        Scenario(
            "what is left of a group gets no notice",
            Step(.received(SIGTERM), .send(SIGTERM)),
            Step(.ended(.exited(0)), .limitGroup, .awaitGroup),
            Step(.ordered(.notify(SIGUSR1)))
        ),
        Scenario(
            "orders are carried out once, and the group does not outlive the child",
            Step(.ordered(.terminate), .send(SIGTERM), .send(SIGCONT)),
            Step(.ordered(.terminate)),
            Step(.received(SIGTSTP)),
            Step(.ordered(.kill), .send(SIGKILL)),
            Step(.ordered(.terminate)),
            Step(.ended(.signalled(SIGKILL)), .send(SIGKILL), .awaitGroup),
            Step(.groupEnded, .finish(.signalled(SIGKILL)))
        ),
    ]

    static let stops = [
        Scenario(
            "Ctrl-Z and fg",
            hasTerminal: true,
            Step(.stopped(SIGTSTP, isForeground: false), .takeTerminal(restoringModes: true), .stopJob),
            Step(.resumed(mayContinue: true, isForeground: true), .giveTerminal, .send(SIGCONT)),
            Step(.continued(isForeground: false)),
            Step(.stopped(SIGTSTP, isForeground: false), .takeTerminal(restoringModes: true), .stopJob)
        ),
        Scenario(
            "Ctrl-Z, bg, and the terminal is needed again",
            hasTerminal: true,
            Step(.stopped(SIGTSTP, isForeground: false), .takeTerminal(restoringModes: true), .stopJob),
            Step(.resumed(mayContinue: true, isForeground: false), .send(SIGCONT)),
            Step(.stopped(SIGTTIN, isForeground: false), .stopJob),
            Step(.resumed(mayContinue: true, isForeground: true), .giveTerminal, .send(SIGCONT))
        ),
        Scenario(
            "a child that was paused stops no other process, even if it has the terminal",
            hasTerminal: true,
            Step(.stopped(SIGSTOP, isForeground: false)),
            Step(.continued(isForeground: false)),
            Step(.stopped(SIGSTOP, isForeground: false)),
            Step(.received(SIGCONT), .checkResumption),
            Step(.resumed(mayContinue: true, isForeground: false), .send(SIGCONT))
        ),
        Scenario(
            "a request to stop that was sent to the child alone is not the terminal's",
            Step(.stopped(SIGTSTP, isForeground: true)),
            Step(.continued(isForeground: true))
        ),
        Scenario(
            "without a terminal this process never stops because its child did",
            isOnTerminal: false,
            Step(.stopped(SIGSTOP, isForeground: false)),
            Step(.continued(isForeground: false)),
            Step(.received(SIGTSTP), .send(SIGTSTP)),
            Step(.stopped(SIGTSTP, isForeground: false)),
            Step(.received(SIGTSTP), .send(SIGTSTP)),
            Step(.received(SIGCONT), .checkResumption),
            Step(.resumed(mayContinue: true, isForeground: false), .send(SIGCONT)),
            Step(.stopped(SIGTTIN, isForeground: false))
        ),
        Scenario(
            "a child that never had the terminal does not get it after a stop",
            Step(.received(SIGTSTP), .send(SIGTSTP)),
            Step(.stopped(SIGTSTP, isForeground: true), .stopSelf),
            Step(.resumed(mayContinue: true, isForeground: true), .send(SIGCONT)),
            Step(.stopped(SIGTSTP, isForeground: true))
        ),
        Scenario(
            "Ctrl-Z stops this process also while its child is paused",
            Step(.stopped(SIGSTOP, isForeground: false)),
            Step(.received(SIGTSTP), .stopSelf),
            Step(.resumed(mayContinue: true, isForeground: true), .send(SIGCONT))
        ),
        Scenario(
            "a child that needs the terminal gets it while this process has it",
            Step(.stopped(SIGTTOU, isForeground: true), .giveTerminal, .send(SIGCONT)),
            Step(.ended(.exited(0)), .takeTerminal(restoringModes: false), .finish(.exited(0)))
        ),
        Scenario(
            "a lock that was lost during a stop kills the child",
            hasTerminal: true,
            Step(.stopped(SIGTSTP, isForeground: false), .takeTerminal(restoringModes: true), .stopJob),
            Step(.resumed(mayContinue: false, isForeground: true), .send(SIGKILL)),
            Step(.received(SIGCONT), .send(SIGCONT)),
            Step(.ended(.signalled(SIGKILL)), .send(SIGKILL), .awaitGroup),
            Step(.groupEnded, .finish(.signalled(SIGKILL)))
        ),
        Scenario(
            "a paused wrapper that stops itself again after TERM is continued, once",
            Step(.stopped(SIGSTOP, isForeground: false)),
            Step(.received(SIGTERM), .send(SIGTERM), .send(SIGCONT)),
            Step(.continued(isForeground: false)),
            Step(.stopped(SIGSTOP, isForeground: false), .send(SIGCONT)),
            Step(.stopped(SIGSTOP, isForeground: false))
        ),
        Scenario(
            "a paused wrapper that has to make way is continued too",
            Step(.stopped(SIGSTOP, isForeground: false)),
            Step(.ordered(.makeWay), .send(SIGTERM), .send(SIGCONT)),
            Step(.stopped(SIGSTOP, isForeground: false), .send(SIGCONT))
        ),
        Scenario(
            "a child can be paused during its cleanup",
            Step(.received(SIGTERM), .send(SIGTERM)),
            Step(.stopped(SIGSTOP, isForeground: false))
        ),
        Scenario(
            "an order overtakes a stop",
            Step(.ordered(.terminate), .send(SIGTERM), .send(SIGCONT)),
            Step(.stopped(SIGTSTP, isForeground: true), .send(SIGCONT)),
            Step(.stopped(SIGTTOU, isForeground: false)),
            Step(.stopped(SIGTTOU, isForeground: true), .giveTerminal, .send(SIGCONT))
        ),
    ]

    static let refusedStops = [
        Scenario(
            "an orphaned group is not stopped by Ctrl-Z",
            hasTerminal: true,
            Step(.stopped(SIGTSTP, isForeground: false), .takeTerminal(restoringModes: true), .stopJob),
            Step(.stopRefused(mayContinue: true, isForeground: true), .giveTerminal, .send(SIGCONT))
        ),
        Scenario(
            "an orphaned group that reads from the terminal is hung up once, and never made to spin",
            Step(.stopped(SIGTTIN, isForeground: false), .stopJob),
            Step(.stopRefused(mayContinue: true, isForeground: false), .send(SIGHUP), .send(SIGCONT)),
            Step(.stopped(SIGTTIN, isForeground: false), .stopJob),
            Step(.stopRefused(mayContinue: true, isForeground: false)),
            Step(.received(SIGTERM), .send(SIGTERM), .send(SIGCONT))
        ),
        Scenario(
            "a paused child stays stopped until another process continues it",
            Step(.stopped(SIGSTOP, isForeground: false)),
            Step(.received(SIGUSR1), .send(SIGUSR1)),
            Step(.continued(isForeground: false)),
            Step(.received(SIGCONT), .send(SIGCONT))
        ),
        Scenario(
            "a paused child is continued through this process",
            Step(.stopped(SIGSTOP, isForeground: false)),
            Step(.received(SIGCONT), .checkResumption),
            Step(.resumed(mayContinue: true, isForeground: false), .send(SIGCONT))
        ),
        Scenario(
            "a paused child is not continued without the lock",
            Step(.stopped(SIGSTOP, isForeground: false)),
            Step(.received(SIGCONT), .checkResumption),
            Step(.resumed(mayContinue: false, isForeground: false), .send(SIGKILL))
        ),
    ]

    static var scenarios: [Scenario] { endings + stops + refusedStops }
}
