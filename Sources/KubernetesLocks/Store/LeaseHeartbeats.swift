import DistributedLocks
import NetworkSupport

/// Confirms waiters, and accepts their offers.
struct LeaseHeartbeats: HeartbeatSending {
    let writer: LeaseWriter
    let monitor: ClaimMonitor

    func send(_ heartbeat: Heartbeat) async throws {
        let api = writer.cache.api
        let request = heartbeat.compose { claimants, _ in
            let changes = claimants.map { claimant in
                writer.submit(heartbeat.name, .waiting(claimant.claim.owner, until: nil)) { annotation, write, _ in
                    let wasDropped = annotation.record[claimant.claim.owner] == nil
                    return (try? annotation.confirm(claimant, write, store: api.label), annotation.blocker, wasDropped)
                }
            }
            return Array(zip(claimants, changes))
        }
        // After an error the others must not stay in the writer.
        defer { for (_, change) in request ?? [] { change.cancel() } }
        for (claimant, change) in request ?? [] {
            let outcome = await change.outcome()
            // It has been withdrawn meanwhile.
            if case .failure(is CancellationError) = outcome.end.sent { continue }
            let ((answer, blocker, wasDropped), sent) = try outcome.get()
            // It has missed its turn, so the watch may be dead.
            if wasDropped { monitor.watch.restart() }
            let place: HeartbeatAnswer.Place
            switch answer {
            case .granted(let token): place = .granted(token)
            case .queued(_, let ahead): place = .queued(ahead: ahead)
            case nil:
                // The repeated request gets the error.
                monitor.endWait(claimant.claim)
                monitor.queue.askAgain(claimant.claim.owner)
                continue
            }
            heartbeat.answered(HeartbeatAnswer(blocker: blocker, places: [place]), for: [claimant], sent: sent)
        }
        monitor.review(heartbeat.name)
    }

    func outcome(ofRefusal error: any Error) -> WaitOutcome<ServerGrant>? {
        (error as? LockError)?.isOutage == false ? .failed(error) : nil
    }
}
