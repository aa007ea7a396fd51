import ArgumentParser
import DistributedLocks

/// Leases from `dlock acquire` on the command line. An argument may have several, as `acquire --also` prints them.
struct LeaseArgument: ParsableArguments {
    @Argument(
        help: ArgumentHelp("The leases that 'dlock acquire' printed.", valueName: "lease"),
        transform: { try Self.read($0) }
    )
    private var arguments: [[DetachedLease]]

    /// The leases in their order, each once.
    var leases: [DetachedLease] { Self.unique(arguments.joined()) }

    static func unique(_ leases: some Sequence<DetachedLease>) -> [DetachedLease] {
        var seen: Set<DetachedLease> = []
        return leases.filter { seen.insert($0).inserted }
    }

    /// Reads the leases of one argument.
    ///
    /// - Parameters:
    ///   - text: The argument.
    ///   - advice: What else the user may have meant.
    /// - Returns: At least one lease.
    /// - Throws: `ValidationError`.
    static func read(_ text: String, advice: String = "") throws -> [DetachedLease] {
        let words = text.withoutUnseenEnds.split(whereSeparator: \.isWhitespace).map(String.init)
        guard !words.isEmpty else { throw ValidationError("the lease is empty; has 'dlock acquire' failed?") }
        return try words.map { word in
            if let lease = DetachedLease(word) { return lease }
            // The whole text, in which a password is recognized and masked.
            let shown = "\"\(excerpt(text))\""
            guard !DetachedLease.isNewer(word) else {
                throw ValidationError("\(shown) was written by a newer version of dlock; upgrade this one")
            }
            throw ValidationError("\(shown) is not a lease from 'dlock acquire'\(advice)")
        }
    }
}
