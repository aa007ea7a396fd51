/// An order of the lock's holder to a running child.
///
/// The supervisor has no timer of its own: a caller that wants to give the child a grace period orders ``terminate``
/// first, and ``kill`` at the end of the period.
enum ChildOrder: Sendable, Hashable {
    /// Ask every process of the child's group to end, with `SIGTERM`; stopped ones are continued, so that they can.
    case terminate
    /// End every process of the child's group with `SIGKILL`.
    case kill
    /// End the command as a forwarded `SIGTERM` does. Unlike ``terminate``, this gives the rest of its group time to
    /// end after the command.
    case makeWay
    /// Send the signal of this number to the command itself, not to the rest of its group, unless it has been ordered
    /// to end.
    case notify(Int32)
}
