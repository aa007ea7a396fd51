package import DistributedLocks
import Synchronization

// Closing a `QueueClient`. One critical section marks the client as closed and empties its table, so no claim can be
// added afterwards. Each claim that the server may have is then released, so that other clients need not wait for its
// lease to expire. This is best effort, and ends at a fixed deadline.

extension QueueClient {
    /// The claims that were in the table at closing, sorted by what has to be done for them.
    private struct OpenClaims {
        /// The latches on which waiting acquires sleep.
        var waits: [WaitSlot<ServerGrant>] = []
        var holders: [ClaimRecord] = []
        /// All claims other than holders that the server may have, including the waiters.
        var unsettled: [ClaimRecord] = []

        mutating func add(_ record: ClaimRecord) {
            switch record.phase {
            case .held: return holders.append(record)
            case .asking: record.state.withLock { $0.acquireEnd = Latch() }
            case .waiting(let slot): waits.append(slot)
            case .failed, .releasing, .ended: break
            }
            if record.needsRelease { unsettled.append(record) }
        }
    }

    /// Refuses further requests, ends all waits and holds, and releases every claim that the server may have. A
    /// borrowed claim, which belongs to a detached lease, stays held.
    ///
    /// - Returns: The deadline that the store's remaining steps of closing have to keep.
    package func close(on store: any QueueStore) async -> LeaseClock.Instant {
        let deadline = clock.now.advanced(by: StoreShutdown.timeout)
        let claims = state.withLock { state in
            var claims = OpenClaims()
            for record in state.records.inOrder {
                claims.add(record)
                state.records.move(record, to: .ended)
            }
            state.queues = [:]
            state.isClosed = true
            return claims
        }
        for wait in claims.waits { wait.open(.closed(label)) }
        for holder in claims.holders {
            store.holdEnded(holder)
            holder.lossSignal.raise(.closed)
        }
        let owned = claims.holders.filter { holder in !holder.state.withLock { $0.hold.isBorrowed } }
        await withDiscardingTaskGroup { group in
            // Holders go last, or the server would hand their locks to this client's own waiters.
            for record in claims.unsettled + owned {
                group.addTask { await self.releaseFinally(record, on: store, until: deadline) }
            }
        }
        return deadline
    }

    /// Sends the last release of a claim. A deferred release keeps the rest of its delay.
    private func releaseFinally(_ record: ClaimRecord, on store: any QueueStore, until deadline: LeaseClock.Instant)
        async
    {
        let rest = record.state.withLock { $0.keptUntil }.map { clock.now.duration(to: $0) } ?? .zero
        let kept = rest > .zero ? rest : nil
        let isAnswered = await store.sendLastRelease(of: record.claim, keptFor: kept, until: deadline)
        guard isAnswered, let acquireEnd = record.state.withLock({ $0.acquireEnd }) else { return }
        // An acquire was still running, and its request may have been sent after that release. So release once more
        // when it has ended.
        await acquireEnd.wait(until: deadline, on: clock)
        _ = await store.sendLastRelease(of: record.claim, keptFor: nil, until: deadline)
    }
}
