// Lets the waiters of a pool be served side by side while it has room for all. In their turn they would be served one
// after the other, each in several round trips. `PoolRoom` has the rule.

extension PoolRequest {
    /// How many more locks than it needs a waiter tries. If all these are busy, its view of the pool is outdated.
    private static let spareAttempts = 8

    /// Takes the resources and adds their entries, if no earlier waiter needs them. It looks at the pool only once.
    ///
    /// - Parameter ahead: The number of waiters before the request's ticket.
    /// - Returns: The leases; `nil` if the request has to wait for its turn, and holds nothing.
    /// - Throws: The errors of the store that no wait can cure.
    func takeFromRoom(behind ahead: Int) async throws -> LeaseGroup? {
        // Without a server a turn is quick. And after an outage, earlier waiters may not be back yet.
        guard service.isRemote, place.pauseEnd == nil, standIn == nil else { return nil }
        guard service.facets?.hasReconnected(within: OutagePause.length) != true else { return nil }
        guard ahead + count <= pool.list.count, pool.publishesList(count: count) else { return nil }
        guard remainingLimit != .none else { return nil }
        let views = service.poolReads.viewsOfWaiters
        guard let view = try? await pool.readView(sharing: views), isInTime() else { return nil }
        guard let room = PoolRoom(for: ticket, count: count, of: pool.list, in: view) else { return nil }
        var held: Resources = [:]
        do {
            // Beside the tries, to save a round trip. A stuck waiter that meets one of them queues for that lock too.
            async let isFirstStuck = try? pool.isAwaited(anyOf: room.ofFirstWaiter)
            _ = try await take(from: candidates(in: room), into: &held)
            if isInTime(), held.count == count, await isFirstStuck == false {
                return try await addEntries(for: held, holding: [], waitsForDrain: false)
            }
        } catch LockError.busy {
            // A drain has come first.
        } catch LockError.lost(_, let reason) where reason != .heldTooLong {
            // The waiter still has its ticket.
        } catch {
            await release(held)
            throw error
        }
        await release(held)
        return nil
    }

    func release(_ held: Resources) async {
        await LeaseGroup(leases: inOrder(held).map(\.value)).release()
    }

    /// Call it after an answer of the store. A late one shows that an overdue request has met no outage.
    private func isInTime() -> Bool {
        if remainingLimit != .none { return true }
        evidence.wasAnsweredLate()
        return false
    }

    /// The resources that the request would get in its turn come first. Those right after them are the choice of the
    /// next waiters, so the rest is in random order.
    private func candidates(in room: PoolRoom) -> [ResourceName] {
        let preferred = pool.pick == .first ? count : 0
        let rest = service.configuration.random.shuffled(Array(room.spare.dropFirst(preferred)))
        return Array((room.spare.prefix(preferred) + rest).prefix(count + Self.spareAttempts))
    }
}
