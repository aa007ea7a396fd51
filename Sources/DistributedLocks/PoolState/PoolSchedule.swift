/// The scheduling rule of a pool: waiters are served in order, and a later one may take what no earlier one can use.
///
/// So each resource is open to one waiter at a time. A request for several cannot starve, since those that become free
/// stay free for it.
struct PoolSchedule: Sendable {
    /// The waiters ahead.
    let earlier: [PoolTicket]
    let taken: Set<ResourceName>

    /// The resources of a list that no earlier waiter can use.
    func open(of list: [ResourceName]) -> [ResourceName] {
        guard earlier.allSatisfy({ $0.list != nil }) else { return [] }
        let wanted = Set(earlier.flatMap { $0.list ?? [] })
        return list.filter { !wanted.contains($0) }
    }

    func free(of list: [ResourceName]) -> [ResourceName] { list.filter { !taken.contains($0) } }

    /// The resources that a waiter may take now.
    func available(of list: [ResourceName]) -> [ResourceName] { free(of: open(of: list)) }

    /// The same for a request that does not wait. It ignores waiters that have enough free resources in any case:
    /// they only pass through the queue, and must not make an idle pool look busy.
    func spare(_ count: Int, of list: [ResourceName]) -> [ResourceName] {
        let (needed, own) = (earlier.reduce(count) { $0 + $1.count }, free(of: list).count)
        // An unknown list is taken for this one, as in 0.2.0. That guess could starve a request for several.
        let short = earlier.filter { $0.list.map { free(of: $0).count } ?? ($0.count == 1 ? own : 0) < needed }
        return PoolSchedule(earlier: short, taken: taken).available(of: list)
    }
}
