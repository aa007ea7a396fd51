/// An order of the lock's holder to a running child.
///
/// A caller that wants to give the child a grace period orders ``terminate`` first, and ``kill`` at the end of the
/// period. The child's other processes keep that time if it ends before them.
enum ChildOrder: Sendable, Hashable {
    /// Ask every process of the child's group to end, with `SIGTERM`; stopped ones are continued, so that they can.
    case terminate
    /// End every process of the child's group with `SIGKILL`.
    case kill
    /// End the command as a forwarded `SIGTERM` does. Unlike ``terminate``, this leaves job control as it is.
    case makeWay
    /// Send the signal of this number to the command itself, not to the rest of its group, unless it has been ordered
    /// to end.
    case notify(Int32)
}
