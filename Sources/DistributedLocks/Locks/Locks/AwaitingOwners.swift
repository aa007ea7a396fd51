extension OuterHold {
    /// The owners of those holds around this process that certainly last until it goes on. Only `dlock` finds that out.
    @TaskLocal package static var awaitingOwners: Set<OwnerID> = []
}

extension HeldLeases {
    /// The owners of all claims that certainly stay held until the present task goes on.
    var awaitingOwners: Set<OwnerID> { OuterHold.awaitingOwners.union(awaiting.lazy.map(\.owner)) }
}
