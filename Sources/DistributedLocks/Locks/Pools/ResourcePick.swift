/// Which of several free resources of a ``ResourcePool`` a request gets.
@nonexhaustive
public enum ResourcePick: String, Hashable, Sendable {
    /// The first in the list: put the preferred resources first.
    case first
    /// A random one, to spread the wear.
    case random
}
