/// The holders that a forced release may remove: every holder of the name, or only one that a status has shown before.
public enum HolderCondition: Hashable, Sendable {
    /// Every holder.
    case any
    /// The holder whose claim has this owner.
    case owner(OwnerID)
    /// The holder whose grant has this fencing token.
    case token(FencingToken)

    /// Whether a holder with this owner and token matches; a store that does not know one of them passes `nil`.
    public func matches(owner: OwnerID?, token: FencingToken?) -> Bool {
        switch self {
        case .any: true
        case .owner(let wanted): owner == wanted
        case .token(let wanted): token == wanted
        }
    }
}
