/// The scheduling rule of a resource pool: waiters are served in order, and a later one may take only what no earlier
/// one can use.
///
/// Each resource is therefore *open* to one waiter at a time, the first that lists it. A request for several resources
/// cannot starve, since those that become free stay free for it.
struct PoolSchedule: Sendable {
    /// What the waiters ahead have asked for.
    let earlier: [PoolTicket]
    /// The resources that have a holder.
    let taken: Set<ResourceName>

    /// The earlier tickets, without those that ask for the same as the one before. Most queues have only one kind.
    private var kinds: [PoolTicket] {
        earlier.reduce(into: []) { kinds, ticket in
            if kinds.last?.count != ticket.count || kinds.last?.list != ticket.list { kinds.append(ticket) }
        }
    }

    /// The resources of a list that no earlier waiter can use. A waiter whose list is unknown may want them all.
    func open(of list: [ResourceName]) -> [ResourceName] {
        guard earlier.allSatisfy({ $0.list != nil }) else { return [] }
        let wanted = Set(kinds.flatMap { $0.list ?? [] })
        return list.filter { !wanted.contains($0) }
    }

    func free(of list: [ResourceName]) -> [ResourceName] { list.filter { !taken.contains($0) } }

    /// The resources that a waiter may take now.
    func available(of list: [ResourceName]) -> [ResourceName] { free(of: open(of: list)) }

    /// The resources that a request which does not wait may take. It ignores each waiter whose list has enough free
    /// resources for all requests together: such waiters only pass through the queue, and must not make an idle pool
    /// look busy.
    func spare(_ count: Int, of list: [ResourceName]) -> [ResourceName] {
        let (needed, own) = (earlier.reduce(count) { $0 + $1.count }, free(of: list).count)
        // An unknown list is assumed to equal this one. A wrong guess could starve a request for several resources,
        // so such a request is never ignored.
        let short = kinds.filter { $0.list.map { free(of: $0).count } ?? ($0.count == 1 ? own : 0) < needed }
        return PoolSchedule(earlier: short, taken: taken).available(of: list)
    }
}
