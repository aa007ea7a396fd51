import DistributedLocksTesting
import SystemCLibrary
import Testing

@testable import DLockCommands

/// Random events in any order, answers to questions included.
@Suite struct ChildMachineRandomTests {
    private static func event(using generator: inout SeededGenerator) -> ChildMachine.Event {
        let signals = [SIGINT, SIGTERM, SIGHUP, SIGTSTP, SIGCONT, SIGWINCH]
        let stops = [SIGTSTP, SIGSTOP, SIGTTIN, SIGTTOU]
        let isForeground = Bool.random(using: &generator)
        let mayContinue = Int.random(in: 0..<4, using: &generator) > 0
        switch Int.random(in: 0..<25, using: &generator) {
        case 0..<6: return .received(signals.randomElement(using: &generator) ?? SIGINT)
        case 6..<11: return .stopped(stops.randomElement(using: &generator) ?? SIGSTOP, isForeground: isForeground)
        case 11..<13: return .continued(isForeground: isForeground)
        case 13..<15: return .resumed(mayContinue: mayContinue, isForeground: isForeground)
        case 15..<17: return .stopRefused(mayContinue: mayContinue, isForeground: isForeground)
        case 17: return .ordered(.terminate)
        case 18: return .ordered(.kill)
        case 19: return .ordered(.notify(SIGUSR1))
        case 20: return .groupEnded
        case 21: return .groupLimitReached
        case 22: return .groupLingers
        case 23: return .ended(.signalled(SIGINT))
        default: return .ended(.exited(0))
        }
    }

    @Test func `The machine keeps its promises for random events`() {
        for seed in 0..<5_000 as Range<UInt64> {
            checkInvariants(seed: seed)
        }
    }

    private func checkInvariants(seed: UInt64) {
        var generator = SeededGenerator(seed: seed)
        var machine = ChildMachine(hasTerminal: Bool.random(using: &generator), isOnTerminal: true)
        var isFinished = false
        var isOrdered = false
        var isKilled = false
        var isDraining = false
        var mustDrain = false
        for _ in 0..<40 {
            let event = Self.event(using: &generator)
            let actions = machine.handle(event)
            if isFinished {
                #expect(actions.isEmpty, "seed \(seed)")
            }
            if isOrdered || isDraining {
                #expect(
                    !actions.contains(.stopSelf) && !actions.contains(.stopJob),
                    "nothing stops a process that gives away a lock"
                )
                #expect(!actions.contains(.send(SIGTSTP)))
                #expect(!actions.contains(.sendToCommand(SIGUSR1)), "a command that has to end gets no notice")
            }
            if actions.contains(.send(SIGKILL)) || event == .ordered(.kill) || event == .ordered(.terminate) {
                isOrdered = true
            }
            checkQuestions(in: actions)
            if [.received(SIGINT), .received(SIGTERM), .received(SIGHUP)].contains(event), !isFinished {
                mustDrain = true
            }
            switch event {
            case .ended(let exit) where !isFinished && !isDraining:
                if isOrdered || mustDrain || exit.wasEndedBySignal {
                    #expect(actions.last == .awaitGroup, "seed \(seed)")
                    let limit: ChildMachine.Effect = isOrdered ? .limitGrace : .limitGroup
                    #expect(actions.first == (isKilled ? .send(SIGKILL) : limit), "seed \(seed)")
                    isDraining = true
                } else {
                    #expect(actions.last == .finish(exit), "seed \(seed)")
                    isFinished = true
                }
            case .groupEnded where isDraining && !isFinished:
                #expect(actions.contains { if case .finish = $0 { true } else { false } }, "seed \(seed)")
                isFinished = true
            default:
                #expect(!actions.contains { if case .finish = $0 { true } else { false } }, "seed \(seed)")
            }
            if actions.contains(.send(SIGKILL)) { isKilled = true }
            #expect(machine.isFinished == isFinished)
        }
    }

    @Test func `The terminal is taken back whenever the machine stops or finishes`() {
        for seed in 0..<5_000 as Range<UInt64> {
            checkTerminal(seed: seed)
        }
    }

    private func checkTerminal(seed: UInt64) {
        var generator = SeededGenerator(seed: seed)
        var machine = ChildMachine(hasTerminal: false, isOnTerminal: true)
        var isLent = false
        for _ in 0..<40 {
            for action in machine.handle(Self.event(using: &generator)) {
                switch action {
                case .giveTerminal: isLent = true
                case .takeTerminal:
                    #expect(isLent, "seed \(seed)")
                    isLent = false
                case .stopSelf, .stopJob, .finish: #expect(!isLent, "seed \(seed)")
                case .send, .askGroup, .sendToCommand, .checkResumption, .awaitGroup, .limitGroup, .limitGrace: break
                }
            }
        }
    }

    /// An action that is answered has to be the last one.
    private func checkQuestions(in actions: [ChildMachine.Effect]) {
        #expect(!actions.dropLast().contains { [.stopSelf, .stopJob, .checkResumption].contains($0) })
    }
}
