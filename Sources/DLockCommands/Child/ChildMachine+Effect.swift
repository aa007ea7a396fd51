extension ChildMachine {
    /// What the machine wants done.
    enum Effect: Sendable, Hashable {
        /// Send the signal of this number to the process group of the child; `SIGKILL` to all that belongs to the
        /// command.
        case send(Int32)
        /// Ask the process group of the child to end.
        case askGroup
        /// Send the signal of this number to the command, and to no other process of its group, once the command can
        /// handle it.
        case sendToCommand(Int32)
        /// Make the process group of the child the foreground group of the terminal.
        case giveTerminal
        /// Make the own process group the foreground group of the terminal if that of the child is.
        case takeTerminal(restoringModes: Bool)
        /// Stop this process, and no other one.
        ///
        /// The answer is ``Event/resumed(mayContinue:isForeground:)`` or
        /// ``Event/stopRefused(mayContinue:isForeground:)``, before any other event.
        case stopSelf
        /// Stop the own process group, as the terminal does it, so that the shell sees its job stopped; answered as
        /// ``stopSelf`` is.
        case stopJob
        /// Find out whether the child may go on; the answer is ``Event/resumed(mayContinue:isForeground:)``.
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
