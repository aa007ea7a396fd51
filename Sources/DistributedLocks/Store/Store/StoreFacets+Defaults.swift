extension StoreFacets {
    package var isInterruptible: Bool { false }
    package func sendsRuns(of mode: LockMode) -> Bool { false }
    package func removeWaiter(_ claim: LockClaim) async throws { _ = try await release(claim) }

    package var releasesPromptly: Bool { false }
    package func release(_ claim: LockClaim, reportingTo report: @escaping @Sendable (PromptRelease) -> Void) {
        report(.declined)
    }

    package func noteBytes(of name: LockName) async throws -> [UInt8] { try await note(of: name).bytes }
    package var watchesChanges: Bool { false }
    package func watch(_ name: LockName?, onChange: @escaping @Sendable () -> Void) async throws {
        throw LockError.unsupported(store: label, feature: "watches")
    }

    package var connectWait: Duration { DefaultStoreLimits.connectWait }
    package var requestTimeout: Duration { DefaultStoreLimits.requestTimeout }
    package func awaitConnection(for name: LockName, waitLimit: WaitLimit) async throws {}
    package func lookupLimit(ofRequestAt start: LeaseClock.Instant) -> LeaseClock.Instant? { nil }
    package func isPartOfFailover(_ failure: LockError) -> Bool { false }
    package func server(of name: LockName) -> String? { nil }

    package var canLoseData: Bool { false }
    package func pause(of name: LockName) async throws -> GrantPause? { nil }
    package func hasReconnected(within time: Duration) -> Bool { false }
    package func checkDurability(of write: DurableWrite, beside name: LockName) async throws {}
    package func saveRemoval(of write: DurableWrite, beside name: LockName) async {}
    package func writeDurableNote(_ bytes: [UInt8], under claim: LockClaim, keptFor time: Duration) async throws -> Bool
    {
        try await writeNote(bytes, under: claim, keptFor: time)
    }
}

/// The limits of a store that has none of its own.
package enum DefaultStoreLimits {
    package static let connectWait = Duration.seconds(30)
    package static let requestTimeout = Duration.seconds(5)
}

extension LockStore {
    /// `nil` for a store of another package. The cast is slow, so a service keeps the result.
    package var facets: (any StoreFacets)? { self as? any StoreFacets }

    /// Reads a note without a write. It may lag behind for a moment.
    package func peekNote(of name: LockName) async throws -> [UInt8] {
        guard let facets else { return try await note(of: name).bytes }
        return try await facets.noteBytes(of: name)
    }

    /// See ``StoreFacets/removeWaiter(_:)``.
    package func forceWithdrawal(of claim: LockClaim) async throws {
        if let facets { return try await facets.removeWaiter(claim) }
        _ = try await release(claim)
    }

    /// Writes a note, durably if that is asked for. A store of another package has to keep every note.
    package func writeNote(_ bytes: [UInt8], under claim: LockClaim, keptFor time: Duration, isDurable: Bool)
        async throws -> Bool
    {
        guard isDurable, let facets else { return try await writeNote(bytes, under: claim, keptFor: time) }
        return try await facets.writeDurableNote(bytes, under: claim, keptFor: time)
    }
}
