import SystemCLibrary

/// The run of one child: performs what a ``ChildMachine`` decides.
struct ChildRun: Sendable {
    /// How the child ended; `nil` until the run has finished.
    private(set) var exit: ChildExit?

    private var machine: ChildMachine
    private let child: ChildProcess
    private let terminal: Terminal?
    private let signals: SignalSource
    private let mayContinue: @Sendable () -> Bool
    private let drain: GroupDrain
    private let mark: String?
    /// Whether `SIGTERM` has come to all processes of the service.
    private var wasSentToAll = false
    /// How often to look for that, in steps of 5 ms.
    private static let mostLooks = 10
    /// How long to wait before it is looked again whether the command handles a signal.
    private var noticePause = Duration.milliseconds(10)

    /// A run of a child that has just been launched.
    ///
    /// - Parameters:
    ///   - child: The child.
    ///   - hasTerminal: Whether it was launched as the foreground process group of `terminal`.
    ///   - endsBackground: Whether the processes that it leaves in its group end with it.
    ///   - terminal: The controlling terminal.
    ///   - signals: The source through which this process can be stopped.
    ///   - drain: Waits for the processes that the child leaves in its group.
    ///   - mark: See ``CommandEnding/mark``.
    ///   - mayContinue: Whether the lock is still held.
    init(
        child: ChildProcess,
        hasTerminal: Bool,
        endsBackground: Bool,
        terminal: Terminal?,
        signals: SignalSource,
        drain: GroupDrain,
        mark: String?,
        mayContinue: @escaping @Sendable () -> Bool
    ) {
        machine = ChildMachine(
            hasTerminal: hasTerminal,
            isOnTerminal: terminal != nil,
            endsBackground: endsBackground
        )
        self.child = child
        self.terminal = terminal
        self.signals = signals
        self.drain = drain
        self.mark = mark
        self.mayContinue = mayContinue
    }

    /// Reacts to a change of the child's state.
    ///
    /// - Parameter event: The change.
    mutating func childChanged(_ event: ChildEvent) async {
        switch event {
        case .stopped(let signal): await handle(.stopped(signal, isForeground: isForeground))
        case .continued: await handle(.continued(isForeground: isForeground))
        case .ended(let exit):
            // Its children have no parent now, and could not be found by it later.
            if case .signalled = exit, let mark { child.lookForOrphans(marked: mark) }
            await handle(.ended(exit))
        }
    }

    /// Reacts to a signal that this process has received.
    ///
    /// systemd sends `SIGTERM` to all processes of a service (KillMode=control-group), the guard among them. Passed on,
    /// it would reach the command twice, which means "at once" to many programs.
    ///
    /// - Parameter signal: The number of the signal.
    mutating func received(_ signal: Int32) async {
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
        var next: ChildMachine.Event? = event
        while let event = next {
            next = nil
            for effect in machine.handle(event) where effect != omitted {
                if let answer = await perform(effect) { next = answer }
            }
        }
    }

    private var isForeground: Bool { terminal?.isForeground ?? false }

    /// Performs an effect.
    ///
    /// - Parameter effect: What to do.
    /// - Returns: The answer the machine waits for, if the effect has one.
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
            drain.limitGroup(of: child)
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
