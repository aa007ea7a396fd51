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
                writer.submit(heartbeat.name, .waiting) { annotation, write, _ in
                    let wasDropped = annotation.record[claimant.claim.owner] == nil
                    return (try? annotation.ask(claimant, write, store: api.label), annotation.blocker, wasDropped)
                }
            }
            return Array(zip(claimants, changes))
        }
        // After an error the others must not stay in the writer.
        defer { for (_, change) in request ?? [] { change.finish(.failure(CancellationError())) } }
        for (claimant, change) in request ?? [] {
            let ((answer, blocker, wasDropped), sent) = try await change.value(until: api.deadline, api.timers)
            // It has missed its turn, so the watch may be dead.
            if wasDropped { monitor.watch.restart() }
            let place: HeartbeatAnswer.Place
            switch answer {
            case .granted(let token): place = .granted(token)
            case .queued(_, let ahead): place = .queued(ahead: ahead)
            case nil:
                // The repeated request gets the error.
                monitor.endWait(claimant.claim)
                monitor.waiters?.endWait(of: claimant.claim.owner, with: .again)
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

extension Annotation {
    /// The ``ClaimMonitor`` notices expiries and foreign releases, so a waiter needs only its heartbeats.
    var blocker: Blocker {
        var blocker = Blocker(handsOver: true, remaining: nil, holders: record.holders.map(\.holder))
        blocker.heartbeatInterval = record.heartbeatInterval
        return blocker
    }

    /// See `LockRecord.ask`. Changes nothing if it throws, or if a request that must not wait would be queued.
    mutating func ask(_ claimant: Claimant, mayWait: Bool = true, _ write: LockRecord.Write, store: String)
        throws(LockError) -> LockRecord.Answer
    {
        var (next, entry) = (self, RecordEntry(claimant.claim.owner, claimant.claim.mode, claimant.holder))
        entry.place = claimant.queuedAt
        let answer = try next.record.ask(entry, ttl: claimant.ttl, write)
        if !mayWait, case .queued = answer {
            record.remove(entry.owner)
            return answer
        }
        guard next.record.entries.count <= record.entries.count || !next.isOverfull else {
            throw .storeFailed(
                store: store,
                reason:
                    "\"\(excerpt(name.text))\" is full: a Lease takes \(Self.mostClaims) holders and waiters, or fewer with long labels; retry later, or use another store"
            )
        }
        self = next
        return answer
    }
}
