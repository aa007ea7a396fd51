import DistributedLocks

extension HeldLocks {
    /// Sets the variables that tell the work, and a `dlock` in it, about these locks.
    func setVariables(in environment: inout ChildEnvironment) {
        let name = request.name
        let pinnedURL = requester.opened.pinnedURL
        var fenced = main
        let byName = Dictionary(leases.leases.map { ($0.name, $0) }) { first, _ in first }
        var others = isBorrowed ? Array(leases.leases.dropFirst()) : request.also.compactMap { byName[$0] }
        let resources = HeldResource.all(in: leases)
        if let first = resources.first {
            environment["DLOCK_RESOURCE"] = ByteString(resources.map(\.name).joined(separator: ","))
            environment["DLOCK_TOKENS"] = ByteString(
                resources.map(\.lease.fencingToken.description).joined(separator: ",")
            )
            if first.entry.name == name { fenced = first.lease }
            others.removeAll { other in resources.contains { $0.lease === other || $0.entry === other } }
        }
        environment["DLOCK_NAME"] = ByteString(name.bytes)
        environment["DLOCK_TOKEN"] = fenced.map { ByteString($0.fencingToken.description) }
        environment["DLOCK_GUARD_TOKEN"] = fenced.map { ByteString($0.storeToken.description) }
        let otherTokens = others.map(\.fencingToken.description).joined(separator: " ")
        environment["DLOCK_ALSO_TOKENS"] = others.isEmpty ? nil : ByteString(otherTokens)
        // Not DLOCK_STORE, which stays as the user has set it: a `dlock` in the command reads it, and has to find the
        // same store as without the lock around it.
        environment["DLOCK_HELD_STORE"] = ByteString(pinnedURL)
        environment["DLOCK_HELD_OWNER"] = main.map { ByteString($0.owner.description) }
        var surroundings = requester.surroundings
        surroundings.add(leases, first: name, in: requester.choice.store.url, pinnedAs: pinnedURL)
        environment[SurroundingHolds.variable] = ByteString(surroundings.text)
    }
}
