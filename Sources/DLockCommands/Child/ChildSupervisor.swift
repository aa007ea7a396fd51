import DistributedLocks

/// Runs a command as a child process, in the place of this process as far as signals and the terminal are concerned.
///
/// If this process dies, for whatever reason, the process group of the child is killed.
struct ChildSupervisor: Sendable {
    private enum Input: Sendable {
        case signals
        case child(ChildEvent)
        case order(ChildOrder)
        case group(ChildMachine.Event)
    }

    /// The command and its arguments; the command is looked for in the `PATH` of ``environment``.
    let command: [ByteString]
    /// All environment variables of the child.
    let environment: ChildEnvironment
    /// The source of the signals to pass on. While the command runs, no other consumer may take signals from it.
    let signals: SignalSource
    /// The controlling terminal of this process, to lend to the child.
    var terminal = Terminal.controlling()
    var ending = CommandEnding()
    /// The clock for the time that the group has to end.
    var clock = LeaseClock.continuous

    /// Runs the command until it ends.
    ///
    /// The background processes of a command that ended by itself are left alone, unless
    /// ``CommandEnding/includesBackground`` is set. A command that was ended (by a signal that was passed on, or that
    /// another process has sent) is waited for with the whole of its process group, which is killed after the time that
    /// ``CommandEnding/killAfter`` gives it; after an order to terminate, at the order to kill.
    ///
    /// TERM goes to the process group. A process in another group gets it from its parent, or from this process once
    /// that parent has exited. After a forwarded TERM, the command itself may take its time, and further signals reach
    /// its leftover processes too.
    ///
    /// If Ctrl-C or another process kills the command itself (`pkill -f job.sh`), workers in other groups get TERM at
    /// once. The command's group gets TERM a second later, unless it has already got Ctrl-C. A worker in its own
    /// session (`setsid`) then counts as a daemon.
    ///
    /// Cancellation of the task kills the process group of the child, and the function still waits for the end. Signals
    /// that arrive too late for the child stay in the source.
    ///
    /// - Parameters:
    ///   - orders: The orders of the lock's holder.
    ///   - onLaunch: Called with the child when it executes the command.
    ///   - mayContinue: Asked when this process was stopped and is resumed: whether the lock is still held. If not, the
    ///     process group of the child is killed, not continued.
    /// - Returns: How the child ended.
    /// - Throws: ``ChildLaunchError`` if the command cannot be started.
    func run(
        orders: AsyncStream<ChildOrder>,
        onLaunch: (ChildProcess) -> Void = { _ in },
        mayContinue: @escaping @Sendable () -> Bool
    ) async throws(ChildLaunchError) -> ChildExit {
        let (inputs, mailbox) = AsyncStream.makeStream(of: Input.self)
        let isExclusive = terminal?.isExclusive ?? false
        terminal?.saveModes()
        let child = try await ChildProcess.launch(
            command,
            environment: environment,
            terminal: isExclusive ? terminal : nil,
            deadlines: ending.deadlines(),
            lockReturn: ending.lockReturn
        ) { event in
            mailbox.yield(.child(event))
        }
        onLaunch(child)
        signals.onArrival { mailbox.yield(.signals) }
        let relay = Task {
            for await order in orders {
                mailbox.yield(.order(order))
            }
        }
        defer {
            signals.onArrival(nil)
            relay.cancel()
        }
        let run = ChildDriver(
            machine: ChildMachine(
                hasTerminal: isExclusive,
                isOnTerminal: terminal != nil,
                endsBackground: ending.includesBackground
            ),
            child: child,
            terminal: terminal,
            signals: signals,
            drain: GroupDrain(ending, clock: clock) { mailbox.yield(.group($0)) },
            mayContinue: mayContinue
        )
        return await withTaskCancellationHandler {
            // A task of its own, because a stream ends for a cancelled task, but the child has to be awaited.
            await Task { await supervise(run, inputs: inputs) }.value
        } onCancel: {
            mailbox.yield(.order(.kill))
        }
    }

    /// Passes inputs to the run until it has finished.
    private func supervise(_ run: ChildDriver, inputs: AsyncStream<Input>) async -> ChildExit {
        var run = run
        for await input in inputs {
            switch input {
            case .child(let event): await run.childChanged(event)
            case .order(let order): await run.handle(.ordered(order))
            case .group(let event): await run.handle(event)
            case .signals:
                while run.exit == nil, let signal = signals.poll() {
                    await run.received(signal)
                }
            }
            if let exit = run.exit { return exit }
        }
        preconditionFailure("the inputs end only after the child")
    }
}
