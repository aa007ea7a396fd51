/// How the process group of an ended command ends, and how the lock is given back if this process dies.
struct CommandEnding: Sendable {
    /// How long the rest of the group has to end by itself once the command has been ended, before it is killed; `nil`
    /// if for ever.
    var killAfter: Duration? = .seconds(10)
    /// The longest time between the orders to terminate and to kill, unless ``killAfter`` is longer.
    var grace = Duration.zero
    /// Whether processes that a command leaves in its group when it ends by itself are ended as well.
    var includesBackground = false
    /// When the guard ends the command if it gets no other time; asked right before the command is launched.
    var deadlines: @Sendable () -> GuardDeadlines? = { nil }
    /// How the guard gives the lock back if this process dies; `nil` if the end of this process does that.
    var lockReturn: LockReturn?
    /// A text that is in the environment of the command, and of no process but its descendants: by it the orphans of a
    /// killed command are found.
    var mark: String?
    /// Called when the rest of the group takes long to end.
    var onSlowEnd: @Sendable () -> Void = {}
}
