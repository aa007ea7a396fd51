import SystemCLibrary

/// Decides how to supervise a child that runs in a process group of its own.
///
/// The machine treats the child as the terminal and the shell treat this process: it passes on signals, stops and
/// continues together with the child, and lends it the terminal, in the way of a shell with job control. On top of that
/// it carries out the orders of the holder of the lock.
///
/// A stop of the child is this process's business only if the terminal has sent it: the shell has to see that its job
/// has been stopped. A child that another program has paused (`kill -STOP`, `cpulimit`, a debugger) goes on when that
/// program lets it, while this process keeps the lock; had it stopped itself, or its group, no program would continue
/// them.
///
/// The machine has no side effects. The caller feeds it events one at a time, and performs the effects it gets back in
/// their order.
struct ChildMachine: Sendable, Hashable {
    private enum Phase: Sendable, Hashable {
        case running
        /// The child is stopped, by the signal of this number, and this process is about to stop.
        case stopping(Int32)
        /// The child is stopped, but this process goes on.
        case stopped
        /// The child has ended, and the rest of its group is about to end.
        case draining(ChildExit)
        case finished
    }

    private var phase = Phase.running
    /// The strictest order so far.
    private var order: ChildOrder?
    /// Whether the child has been given the terminal and not lost it since.
    private var hasTerminal: Bool
    /// Whether this process has a controlling terminal.
    private let isOnTerminal: Bool
    /// Whether a request to stop has been passed on, and the child has not stopped yet.
    private var hasPassedOnStop = false
    /// Whether the child gets the terminal when it is continued in the foreground.
    private var wantsTerminal = false
    /// Whether processes that the child leaves in its group end with it.
    private let endsBackground: Bool
    /// Whether a signal that asks to end has been passed on.
    private var wasAskedToEnd = false
    /// Whether the child was paused when it was asked to end.
    private var wasWokenToEnd = false
    /// Whether the child got the signal of an orphaned process group: it will never get the terminal.
    private var hasHungUp = false

    /// Whether the child has ended, and the run goes on until its group has ended too.
    var isDraining: Bool {
        if case .draining = phase { true } else { false }
    }

    /// Whether the run has finished.
    var isFinished: Bool { phase == .finished }

    /// A machine for a child that has just been launched.
    ///
    /// - Parameters:
    ///   - hasTerminal: Whether the child was launched as the foreground process group.
    ///   - isOnTerminal: Whether this process has a controlling terminal.
    ///   - endsBackground: Whether processes that the child leaves in its group end with it.
    init(hasTerminal: Bool, isOnTerminal: Bool, endsBackground: Bool = false) {
        self.hasTerminal = hasTerminal
        self.isOnTerminal = isOnTerminal
        self.endsBackground = endsBackground
    }

    /// Reacts to an event.
    ///
    /// - Parameter event: What happened.
    /// - Returns: The effects to perform, in this order; none once the run has finished.
    mutating func handle(_ event: Event) -> [Effect] {
        guard !isFinished else { return [] }
        if isDraining { return handleWhileDraining(event) }
        return switch event {
        case .received(let signal): received(signal)
        case .stopped(let signal, let isForeground): stopped(signal, isForeground: isForeground)
        case .continued(let isForeground): continued(isForeground: isForeground)
        case .ended(let exit): ended(exit)
        case .groupEnded, .groupLingers, .groupLimitReached: []
        case .ordered(let order): ordered(order)
        case .resumed(let mayContinue, let isForeground):
            resumed(mayContinue: mayContinue, isForeground: isForeground)
        case .stopRefused(let mayContinue, let isForeground):
            stopRefused(mayContinue: mayContinue, isForeground: isForeground)
        }
    }
}

// MARK: - Signals and orders

extension ChildMachine {
    private mutating func received(_ signal: Int32) -> [Effect] {
        if SignalSource.isEnding(signal) { wasAskedToEnd = true }
        switch signal {
        case SIGCONT:
            return phase == .running ? [.send(SIGCONT)] : phase == .stopped ? [.checkResumption] : []
        case SIGTSTP:
            // A child that has to end must not be stopped.
            guard order == nil else { return [] }
            // A paused child cannot handle the request.
            if phase == .stopped, isOnTerminal { return stop(.stopSelf, for: SIGTSTP) }
            hasPassedOnStop = isOnTerminal
            return [.send(SIGTSTP)]
        case SIGTERM, SIGHUP:
            guard phase == .stopped else { return [.send(signal)] }
            // A stopped child could not react; a shell's `kill` does the same.
            wasWokenToEnd = true
            return [.send(signal), .send(SIGCONT)]
        default:
            return [.send(signal)]
        }
    }

    private mutating func ordered(_ new: ChildOrder) -> [Effect] {
        if case .notify(let signal) = new { return order == nil && !isDraining ? [.sendToCommand(signal)] : [] }
        if new == .makeWay { return order == nil && !isDraining ? received(SIGTERM) : [] }
        guard order != .kill, order != new else { return [] }
        order = new
        return new == .kill ? [.send(SIGKILL)] : [.send(SIGTERM), .send(SIGCONT)]
    }

    /// The child has ended; processes of its group may remain.
    ///
    /// A command that ended by itself may leave background processes on purpose; they go on without the lock, unless
    /// they are to end with the command. After a command that was ended, the rest of its group is about to end, and the
    /// lock lasts until it has.
    private mutating func ended(_ exit: ChildExit) -> [Effect] {
        let wasEnded = order != nil || wasAskedToEnd || exit.wasEndedBySignal
        guard wasEnded || endsBackground else { return finish(exit) }
        phase = .draining(exit)
        guard wasEnded else { return [.send(SIGTERM), .send(SIGCONT), .limitGroup, .awaitGroup] }
        return switch order {
        case nil: [.limitGroup, .awaitGroup]
        case .terminate: [.limitGrace, .awaitGroup]
        case .kill, .makeWay, .notify: [.send(SIGKILL), .awaitGroup]
        }
    }

    /// Reacts to an event while the rest of the group ends. The child has been reaped, so it can neither stop nor go
    /// on.
    private mutating func handleWhileDraining(_ event: Event) -> [Effect] {
        guard case .draining(let exit) = phase else { return [] }
        switch event {
        case .received(SIGTSTP): return []
        case .received(let signal): return [.send(signal)]
        case .ordered(let new): return ordered(new)
        case .groupEnded: return finish(exit)
        // The command has crashed, or another process has ended it alone. No request to end has reached the others, so
        // they would be killed unasked.
        case .groupLingers: return wasAskedToEnd || order != nil || !exit.wasEndedAlone ? [] : [.askGroup]
        case .groupLimitReached: return ordered(.kill)
        case .stopped, .continued, .ended, .resumed, .stopRefused: return []
        }
    }

    private mutating func finish(_ exit: ChildExit) -> [Effect] {
        let wasSignalled = if case .signalled = exit { true } else { false }
        phase = .finished
        return (hasTerminal ? [.takeTerminal(restoringModes: wasSignalled)] : []) + [.finish(exit)]
    }
}

// MARK: - Stops

extension ChildMachine {
    private mutating func stopped(_ signal: Int32, isForeground: Bool) -> [Effect] {
        let needsTerminal = signal == SIGTTIN || signal == SIGTTOU
        if needsTerminal, isForeground {
            return [giveTerminal(), .send(SIGCONT)]
        }
        guard order == nil else {
            // Without the terminal the child would only stop again, so it stays stopped until it is killed.
            return needsTerminal ? [] : [.send(SIGCONT)]
        }
        if signal == SIGSTOP, wasWokenToEnd {
            // runuser and su stop themselves once more if they were paused together with their child.
            wasWokenToEnd = false
            return [.send(SIGCONT)]
        }
        if signal == SIGTSTP, hasPassedOnStop {
            // The terminal has asked the others of its group as well; another sender has meant this process alone.
            return stop(.stopSelf, for: signal)
        }
        if needsTerminal && isOnTerminal || signal == SIGTSTP && hasTerminal {
            wantsTerminal = wantsTerminal || needsTerminal
            return stop(.stopJob, for: signal)
        }
        phase = .stopped
        return []
    }

    /// Stops this process after the child.
    private mutating func stop(_ effect: Effect, for signal: Int32) -> [Effect] {
        let taking: [Effect] = hasTerminal ? [.takeTerminal(restoringModes: true)] : []
        wantsTerminal = hasTerminal || wantsTerminal
        hasTerminal = false
        hasPassedOnStop = false
        phase = .stopping(signal)
        return taking + [effect]
    }

    /// Continues the child after this process was resumed.
    private mutating func resumed(mayContinue: Bool, isForeground: Bool) -> [Effect] {
        guard phase != .running else { return [] }
        phase = .running
        guard order == nil else { return [.send(SIGCONT)] }
        guard mayContinue else { return ordered(.kill) }
        return wantsTerminal && isForeground ? [giveTerminal(), .send(SIGCONT)] : [.send(SIGCONT)]
    }

    /// Treats the child as the kernel would treat this process, whose process group is orphaned.
    private mutating func stopRefused(mayContinue: Bool, isForeground: Bool) -> [Effect] {
        guard case .stopping(let signal) = phase else { return [] }
        switch signal {
        case SIGTSTP:
            // The kernel discards this signal in an orphaned group.
            return resumed(mayContinue: mayContinue, isForeground: isForeground)
        case SIGTTIN, SIGTTOU:
            guard !hasHungUp else { break }
            hasHungUp = true
            phase = .running
            return [.send(SIGHUP), .send(SIGCONT)]
        default:
            break
        }
        phase = .stopped
        return []
    }

    /// Handles a `SIGCONT` that another process has sent to the child; the echo of the own `SIGCONT` needs no reaction.
    private mutating func continued(isForeground: Bool) -> [Effect] {
        guard phase == .stopped else { return [] }
        phase = .running
        return wantsTerminal && isForeground ? [giveTerminal()] : []
    }

    private mutating func giveTerminal() -> Effect {
        hasTerminal = true
        wantsTerminal = false
        hasPassedOnStop = false
        return .giveTerminal
    }
}
