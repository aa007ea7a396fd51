import DistributedLocks
import NetworkSupport

// Writes that must survive a failover. The commit has put them on the primary's disk, and on a synchronous standby.
// The client polls until the asynchronous standbys have them too: a wait in the server would hold up its renewals.

extension PostgresClient {
    private static let standbyPolls = PollInterval(.milliseconds(1) ... .milliseconds(100))

    /// Sends a write, and waits for the standbys if it has taken effect.
    ///
    /// - Throws: `LockError` with the cause `unconfirmed`, which a retry may cure; the errors of `send`.
    func keep(_ request: Request, until limit: CallDeadline? = nil) async throws -> Answer {
        let written = Latch<ServerMark?>()
        let answer = try await send(request.kept(), until: limit) { [restarts] _ in written.open(restarts.mark) }
        if answer.confirmsWrite, let mark = try await written.value(), mark.hasStandbys {
            try await awaitStandbys(ofServer: mark)
        }
        return answer
    }

    /// Waits until the standbys have all that the server has written so far.
    func awaitStandbys(ofServer mark: ServerMark) async throws {
        let timeout = configuration.requestTimeout / 2
        let end = clock.now.advanced(by: timeout)
        var polls = Self.standbyPolls
        var goal: Int64?
        while true {
            guard case .standbys(let position, let slot) = try await send(Request(standbysAt: goal)) else {
                throw MalformedAnswer()
            }
            // A new primary may have no standby yet, and still lack the write.
            guard restarts.mark?.lost == mark.lost else { throw unconfirmed("the server has changed since the write") }
            guard let slot else { return }
            guard clock.now < end else {
                restarts.announce(laggingSlot: slot)
                throw unconfirmed(
                    "the standby of the slot \(excerpt(slot)) is more than \(timeout.shortText) behind; "
                        + "repair or stop it, or accept the loss of jobs in a failover with durability=off in the URL"
                )
            }
            goal = position
            try await clock.sleep(for: polls.next())
        }
    }

    private func unconfirmed(_ reason: String) -> LockError {
        LockError.storeFailed(store: configuration.label, reason: reason).caused(by: .unconfirmed)
    }
}
