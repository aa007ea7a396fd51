/// What a waiter may take before its turn, since the pool has enough free resources for it and for all waiters ahead.
///
/// The first free resources are left to those waiters. Each later waiter leaves them too, and one more for this one, so
/// no waiter loses what it needs. That count is only right among waiters with the same list: if an earlier one has
/// another list that overlaps, or may overlap, there is no room.
struct PoolRoom: Equatable, Sendable {
    /// Where there is room, a waiter is served within a few round trips. One that has waited this much longer may be
    /// pausing after an outage, for an earlier one that is not back yet. A wrong clock can only cost speed, or the order
    /// in that case.
    private static let longWait = Duration.seconds(5)

    /// The free resources that the earlier waiters do not need, in the order of the list.
    let spare: [ResourceName]
    /// The free resources that the first earlier waiter needs. One of them may be locked without an entry, and so only
    /// look free. That waiter then queues for its lock, and must not be passed: it could starve.
    let ofFirstWaiter: [ResourceName]

    /// `nil` if the waiter with this ticket has to wait for its turn.
    init?(for owner: OwnerID, count: Int, of list: [ResourceName], in view: PoolView) {
        guard !view.isHalted, let index = view.waiters.firstIndex(where: { $0.owner == owner }) else { return nil }
        let ahead = view.waiters[..<index] + view.waiters[index...].filter(\.ticket.goesNext)
        var counts: [Int] = []
        var others: [PoolTicket] = []
        for waiter in ahead {
            let isNew = !Self.hasWaitedLong(waiter, before: view.waiters[index])
            if waiter.ticket.list == list, !waiter.ticket.goesNext, isNew {
                counts.append(waiter.ticket.count)
            } else {
                others.append(waiter.ticket)
            }
        }
        let schedule = PoolSchedule(earlier: others, taken: view.taken)
        guard others.isEmpty || schedule.open(of: list).count == list.count else { return nil }
        let (free, needed) = (schedule.free(of: list), counts.reduce(0, +))
        guard free.count >= needed + count else { return nil }
        spare = Array(free.dropFirst(needed))
        ofFirstWaiter = Array(free.prefix(counts.first ?? 0))
    }

    private static func hasWaitedLong(_ waiter: PoolView.Waiter, before later: PoolView.Waiter) -> Bool {
        guard let start = waiter.since?.microseconds, let end = later.since?.microseconds else { return false }
        return Duration.microseconds(end) - .microseconds(start) > longWait
    }
}
