/// The answer of a store to a change of the mode of a claim.
public enum ModeChange: Hashable, Sendable {
    /// The claim holds the name in that mode, with this fencing token.
    case changed(FencingToken)
    /// Another claim holds the name or waits for it. The claim holds the name as before.
    case refused
    /// The store no longer holds the claim.
    case notHeld
}
