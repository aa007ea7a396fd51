/// The place of a request in a run; see ``StoreFacets/sendsRuns(of:)``. It keeps the order when tasks resume
/// in another one, or requests are retried.
///
/// All requests of a run have to be made on the store's executor.
package protocol RequestTurn: AnyObject, Sendable {
    /// Call it for each attempt, and hand that to the connection without suspending in between.
    ///
    /// - Parameter connection: A number that tells this connection from the former ones.
    /// - Throws: If the attempt could overtake an earlier request.
    func beginAttempt(on connection: Int) throws(OutOfTurn)

    /// For a server that can refuse a request and accept the next one, and can check whether it has a claim.
    ///
    /// - Parameter owner: This request's claim, which is being written to the connection.
    /// - Returns: The last unanswered claim before it. The server must decline this request unless it has that claim.
    func link(_ owner: OwnerID) -> OwnerID?

    /// The attempt has had no answer that counts, so later requests have to wait for a retry.
    func attemptFailed()
}

/// A request of a run cannot be sent yet.
package struct OutOfTurn: Error {
    /// Whether an earlier attempt was sent, and may have taken effect.
    package let isRetry: Bool
    private let change: Latch<Void>

    /// `change` opens when an earlier request has made progress.
    package init(isRetry: Bool, change: Latch<Void>) {
        self.isRetry = isRetry
        self.change = change
    }

    /// Waits until another attempt makes sense. Returns `false` if the deadline comes first.
    ///
    /// - Throws: `CancellationError`, also for the interruption.
    package func wait(until deadline: LeaseClock.Instant, on clock: LeaseClock, _ interruption: Interruption)
        async throws -> Bool
    {
        try await interruption.running { [change] in
            await change.wait(until: deadline, on: clock)
            try Task.checkCancellation()
            return change.current != nil
        }
    }
}
