import DistributedLocks
import NetworkSupport

/// Sends the heartbeats of this client's waiters on Kubernetes, and reports the answers to `QueueClient`.
///
/// A lock's queue is stored in its Lease object, where a waiter expires unless it writes regularly. A heartbeat is that
/// write. It also rejoins the queue if the waiter has expired, and takes the lock if that is free or has been offered
/// to the waiter. `QueueClient` decides when heartbeats are due.
///
/// No heartbeat may follow the withdrawal of its waiter, since it would put the claim back into the queue.
struct LeaseHeartbeats: HeartbeatSending {
    let writer: LeaseWriter
    let monitor: ClaimMonitor

    /// Submits one change of the Lease for each waiter in `heartbeat`, and waits for their outcomes.
    func send(_ heartbeat: Heartbeat) async throws {
        let api = writer.cache.api
        // The closure gets the claims that still wait, and runs under the mutex of `QueueClient`. So a withdrawal
        // reaches the writer only after these changes, and cancels them.
        let submitted = heartbeat.compose { claimants, _ in
            let changes = claimants.map { claimant in
                writer.submit(heartbeat.name, .waiting(claimant.claim.owner, until: nil)) { annotation, write, _ in
                    let hadExpired = annotation.record[claimant.claim.owner] == nil
                    return (try? annotation.confirm(claimant, write, store: api.label), annotation.blocker, hadExpired)
                }
            }
            return Array(zip(claimants, changes))
        }
        // If one change throws, the remaining ones must not stay in the writer.
        defer { for (_, change) in submitted ?? [] { change.cancel() } }
        for (claimant, change) in submitted ?? [] {
            let outcome = await change.outcome()
            // The waiter has been withdrawn meanwhile.
            if case .failure(is CancellationError) = outcome.end.sent { continue }
            let ((answer, blocker, hadExpired), sent) = try outcome.get()
            // The waiter had expired. It may have missed an offer because the watch is dead, so a new watch is started.
            if hadExpired { monitor.watch.restart() }
            let place: HeartbeatAnswer.Place
            switch answer {
            case .granted(let token): place = .granted(token)
            case .queued(_, let ahead): place = .queued(ahead: ahead)
            case nil:
                // `confirm` has thrown, for example because the Lease is full. The acquire repeats its request, and so
                // gets that error itself.
                monitor.endWait(claimant.claim)
                monitor.queue.askAgain(claimant.claim.owner)
                continue
            }
            heartbeat.answered(HeartbeatAnswer(blocker: blocker, places: [place]), for: [claimant], sent: sent)
        }
        // The new version of the Lease may call for another write, or for a timer.
        monitor.review(heartbeat.name)
    }

    /// Waiters outlast an outage. Any other `LockError` ends their waits if the heartbeats keep failing with it.
    func outcome(ofRefusal error: any Error) -> WaitOutcome<ServerGrant>? {
        (error as? LockError)?.isOutage == false ? .failed(error) : nil
    }
}
