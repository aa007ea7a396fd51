// The outputs of `ChildMachine`, the pure state machine with which `dlock` ("this process") supervises the command that
// it runs under a lock. The "child" is the command's first process, and has a process group of its own. The machine's
// driver performs the effects in their order, and feeds their answers back as events.

extension ChildMachine {
    /// An action that the machine asks its driver to carry out.
    enum Effect: Sendable, Hashable {
        /// Send this signal to the process group of the child. `SIGKILL` goes to every process that belongs to the
        /// command.
        case send(Int32)
        /// Ask the process group of the child to end: TERM, and then CONT, since a stopped process could not handle
        /// TERM.
        case askGroup
        /// Send this signal to the command, and to no other process of its group, once the command can handle it.
        case sendToCommand(Int32)
        /// Make the process group of the child the foreground group of the terminal.
        case giveTerminal
        /// Make this process's group the foreground group of the terminal, if the child's group is in the foreground.
        /// `restoringModes` also restores the terminal's settings.
        case takeTerminal(restoringModes: Bool)
        /// Stop this process, and no other one.
        ///
        /// The answer is ``Event/resumed(mayContinue:isForeground:)`` or
        /// ``Event/stopRefused(mayContinue:isForeground:)``, before any other event.
        case stopSelf
        /// Stop this process's group, as the terminal would, so that the shell sees its job stopped. The answer is the
        /// same as for ``stopSelf``.
        case stopJob
        /// Find out whether the lock is still held, so that the child may continue; the answer is
        /// ``Event/resumed(mayContinue:isForeground:)``.
        case checkResumption
        /// Reap the child and wait, without a limit, until nothing that belongs to the command can still run; the
        /// answer is ``Event/groupEnded``.
        case awaitGroup
        /// Report ``Event/groupLingers`` after a while, and ``Event/groupLimitReached`` when the group has had as
        /// long to end as the user allows.
        case limitGroup
        /// Report ``Event/groupLimitReached`` once the order to kill is overdue. That order never comes if the lease
        /// is renewed after all.
        case limitGrace
        /// Reap the child and report its end; the last effect of a run.
        case finish(ChildExit)
    }
}
