import DistributedLocks

/// What the command finds in its environment.
extension CommandRunner {
    func environment(_ leases: LeaseGroup) throws -> ChildEnvironment {
        var environment = ChildEnvironment.inherited
        var fenced = leases[name]
        let byName = Dictionary(leases.leases.map { ($0.name, $0) }) { first, _ in first }
        var others = request.also.compactMap { byName[$0] }
        if case .leases = target {
            others = Array(leases.leases.dropFirst())
            environment["DLOCK_STEP"] = ByteString(step.description)
        }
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
        environment["DLOCK_HELD_STORE"] = ByteString(opened.pinnedURL)
        environment["DLOCK_HELD_OWNER"] = leases[name].map { ByteString($0.owner.description) }
        var surroundings = surroundings
        surroundings.add(leases, first: name, in: storeURL, pinnedAs: opened.pinnedURL)
        environment[SurroundingHolds.variable] = ByteString(surroundings.text)
        // But the command must not see the password of this store.
        if hidesStore { environment["DLOCK_STORE"] = ByteString(storeURL) }
        for variable in passwordVariables { environment[variable] = nil }
        return environment
    }

    /// A text that only the command and its descendants have in their environment; see ``CommandEnding/mark``.
    func mark(_ leases: LeaseGroup) -> String? {
        // The owner is a part of a lease, which the pipeline and its other steps have, too.
        if case .leases = target { step.description } else { leases[name]?.owner.description }
    }
}
