import Synchronization

/// The leases of a service. Each record knows its slot, so adding and removing it needs no search.
struct LeaseTable {
    private struct Slot {
        var record: LeaseRecord?
        /// Counts the grants.
        var number = 0
        /// Whether the slot is in ``LeaseTable/young``.
        var isYoung = false
    }

    private var slots: [Slot] = []
    private var free: [Int] = []
    /// The slots that a young lease has used since the last sweep.
    private var young: [Int] = []
    private var lastNumber = 0

    /// In the order of their grants, so that each run handles them in the same order.
    var all: [LeaseRecord] { Self.inOrder(slots) }

    mutating func add(_ record: LeaseRecord, isYoung: Bool) {
        let index = free.popLast() ?? slots.count
        if index == slots.count { slots.append(Slot()) }
        let wasYoung = slots[index].isYoung
        if isYoung, !wasYoung { young.append(index) }
        lastNumber += 1
        slots[index] = Slot(record: record, number: lastNumber, isYoung: isYoung || wasYoung)
        record.slot.store(index, ordering: .relaxed)
    }

    /// Does nothing if the record has been removed already.
    mutating func remove(_ record: LeaseRecord) {
        let index = record.slot.load(ordering: .relaxed)
        guard slots[index].record === record else { return }
        slots[index].record = nil
        free.append(index)
    }

    /// Returns the young leases, which are mature from now on; and any others that have taken over their slots.
    mutating func sweep() -> [LeaseRecord] {
        let indices = exchange(&young, with: [])
        for index in indices { slots[index].isYoung = false }
        return Self.inOrder(indices.map { slots[$0] })
    }

    private static func inOrder(_ slots: [Slot]) -> [LeaseRecord] {
        slots.filter { $0.record != nil }.sorted { $0.number < $1.number }.compactMap(\.record)
    }
}
