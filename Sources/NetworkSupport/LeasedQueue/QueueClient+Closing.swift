package import DistributedLocks
import Synchronization

extension QueueClient {
    /// The claims of a client that has just been closed.
    private struct Remains {
        var waits: [WaitSlot<ServerGrant>] = []
        var holders: [ClaimRecord] = []
        /// All others that the server may have, including the waiters.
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

    /// Refuses further requests, ends all waits and holds, and releases every claim that the server may have.
    ///
    /// - Returns: The deadline of closing.
    package func close(on store: any QueueStore) async -> LeaseClock.Instant {
        let deadline = clock.now.advanced(by: StoreShutdown.timeout)
        let remains = state.withLock { state in
            var remains = Remains()
            for record in state.records.inOrder {
                remains.add(record)
                state.records.move(record, to: .ended)
            }
            state.queues = [:]
            state.isClosed = true
            return remains
        }
        for wait in remains.waits { wait.open(.closed(label)) }
        for holder in remains.holders {
            store.holdEnded(holder)
            holder.lossSignal.raise(.closed)
        }
        let owned = remains.holders.filter { holder in !holder.state.withLock { $0.hold.isBorrowed } }
        await withDiscardingTaskGroup { group in
            // Holders last, or their locks would be handed to these waiters.
            for record in remains.unsettled + owned {
                group.addTask { await self.releaseFinally(record, on: store, until: deadline) }
            }
        }
        return deadline
    }

    private func releaseFinally(_ record: ClaimRecord, on store: any QueueStore, until deadline: LeaseClock.Instant)
        async
    {
        let rest = record.state.withLock { $0.keptUntil }.map { clock.now.duration(to: $0) } ?? .zero
        let kept = rest > .zero ? rest : nil
        let isAnswered = await store.sendLastRelease(of: record.claim, keptFor: kept, until: deadline)
        guard isAnswered, let acquireEnd = record.state.withLock({ $0.acquireEnd }) else { return }
        // The acquire's own request may have left after that release.
        await acquireEnd.wait(until: deadline, on: clock)
        _ = await store.sendLastRelease(of: record.claim, keptFor: nil, until: deadline)
    }
}
