import SystemCLibrary

/// Feeds a ``ChildMachine`` the events of a child that has been launched, and performs its effects.
struct ChildDriver: Sendable {
    var machine: ChildMachine
    let child: ChildProcess
    /// The controlling terminal.
    let terminal: Terminal?
    /// The source through which this process can be stopped.
    let signals: SignalSource
    let drain: GroupDrain
    /// Whether the lock is still held.
    let mayContinue: @Sendable () -> Bool
    /// How the child ended; `nil` until the run has finished.
    var exit: ChildExit?
    /// Whether `SIGTERM` has come to all processes of the service.
    var wasSentToAll = false
    /// How often to look for that, in steps of 5 ms.
    private static let mostLooks = 10
    /// How long to wait before it is looked again whether the command handles a signal.
    var noticePause = Duration.milliseconds(10)

    /// Reacts to a change of the child's state.
    mutating func childChanged(_ event: ChildEvent) async {
        switch event {
        case .stopped(let signal): await handle(.stopped(signal, isForeground: isForeground))
        case .continued: await handle(.continued(isForeground: isForeground))
        case .ended(let exit):
            // Its children have no parent now, and could not be found by it later.
            if case .signalled = exit, let mark = drain.ending.mark { child.lookForOrphans(marked: mark) }
            await handle(.ended(exit))
        }
    }

    /// Reacts to a signal that this process has received.
    ///
    /// systemd sends `SIGTERM` to all processes of a service (KillMode=control-group), the guard among them. Passed on,
    /// it would reach the command twice, which means "at once" to many programs.
    mutating func received(_ signal: Int32) async {
        // The child may be stopped already, with the report of that still on its way.
        if signal == SIGCONT, !mayContinue() { return await handle(.received(signal), without: .send(signal)) }
        if signal == SIGTERM, !wasSentToAll, ChildEnvironment.inherited["INVOCATION_ID"] != nil {
            child.look()
            // The first process of the service gets it first.
            for _ in 0..<Self.mostLooks where !child.guardHasGot(signal) { await drain.pause(.milliseconds(5)) }
            wasSentToAll = child.guardHasGot(signal)
            if wasSentToAll { return await handle(.received(signal), without: .send(signal)) }
        }
        await handle(.received(signal))
    }

    /// Handles an event, and the events that follow from its effects.
    ///
    /// - Parameters:
    ///   - event: What happened.
    ///   - omitted: An effect that is not performed, since another process has caused it already.
    mutating func handle(_ event: ChildMachine.Event, without omitted: ChildMachine.Effect? = nil) async {
        if event == .ordered(.terminate) || event == .ordered(.makeWay) { child.expectKill() }
        var next: ChildMachine.Event? = event
        while let event = next {
            next = nil
            for effect in machine.handle(event) where effect != omitted {
                if let answer = await perform(effect) { next = answer }
            }
        }
    }

    private var isForeground: Bool { terminal?.isForeground ?? false }

    /// Performs an effect, and returns the answer that the machine waits for, if the effect has one.
    private mutating func perform(_ effect: ChildMachine.Effect) async -> ChildMachine.Event? {
        switch effect {
        case .send(let signal):
            child.send(signal)
        case .askGroup:
            child.askGroup()
        case .sendToCommand(let signal):
            notify(signal)
        case .giveTerminal:
            terminal?.give(to: child.identifier)
        case .takeTerminal(let restoringModes):
            terminal?.take(from: child.identifier, restoringModes: restoringModes)
        case .stopSelf, .stopJob:
            let wasStopped = await signals.stopSelf(withGroup: effect == .stopJob)
            let mayContinue = mayContinue()
            let isForeground = isForeground
            return wasStopped
                ? .resumed(mayContinue: mayContinue, isForeground: isForeground)
                : .stopRefused(mayContinue: mayContinue, isForeground: isForeground)
        case .checkResumption:
            return .resumed(mayContinue: mayContinue(), isForeground: isForeground)
        case .awaitGroup:
            child.reap()
            drain.awaitGroup(of: child)
        case .limitGroup:
            drain.limitGroup()
        case .limitGrace:
            drain.limitGrace()
        case .finish(let exit):
            drain.end()
            child.reap()
            child.dismissGuard()
            self.exit = exit
        }
        return nil
    }

    /// Sends the command a signal that it has to handle, or has the order given again a moment later: the signal would
    /// end a command that has not got so far yet.
    private mutating func notify(_ signal: Int32) {
        let longest = Duration.seconds(1)
        // Where the system does not say, a command has handlers when it has run for a second.
        if child.handles(signal) ?? (noticePause >= longest) {
            child.sendToCommand(signal)
        } else {
            drain.report(.ordered(.notify(signal)), after: noticePause)
            noticePause = min(noticePause * 2, longest)
        }
    }
}
