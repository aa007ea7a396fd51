import HeapModule

/// Identifies a timer within its table.
package struct TimerTicket: Hashable, Sendable {
    fileprivate let number: UInt64
}

/// Timers in the order in which they are due, as a value without I/O.
struct TimerTable<Payload> {
    private struct Entry: Comparable {
        let due: LeaseClock.Instant
        let slack: Duration
        let number: UInt64

        static func < (lhs: Entry, rhs: Entry) -> Bool {
            (lhs.due, lhs.number) < (rhs.due, rhs.number)
        }
    }

    private var heap = Heap<Entry>()
    /// Heap entries without a payload here have been cancelled.
    private var payloads: [UInt64: Payload] = [:]
    private var nextNumber: UInt64 = 0

    var isEmpty: Bool { payloads.isEmpty }

    /// How many timers are kept, including cancelled ones that have not been dropped yet.
    var entryCount: Int { heap.count }

    /// Timers with the same instant are due in the order of their tickets.
    mutating func makeTicket() -> TimerTicket {
        nextNumber += 1
        return TimerTicket(number: nextNumber)
    }

    /// Sets a timer that may be taken up to `slack` before `due`.
    mutating func insert(_ payload: Payload, as ticket: TimerTicket, at due: LeaseClock.Instant, slack: Duration) {
        payloads[ticket.number] = payload
        heap.insert(Entry(due: due, slack: slack, number: ticket.number))
    }

    /// Cancels a timer.
    ///
    /// - Returns: Its payload; `nil` if it is not set.
    mutating func remove(_ ticket: TimerTicket) -> Payload? {
        guard let payload = payloads.removeValue(forKey: ticket.number) else { return nil }
        compactIfNeeded()
        return payload
    }

    /// Removes the timers that are due, and returns their payloads in order.
    mutating func takeDue(at now: LeaseClock.Instant) -> [Payload] {
        var due: [Payload] = []
        while let first = firstEntry(), first.due.advanced(by: .zero - first.slack) <= now {
            heap.removeMin()
            if let payload = payloads.removeValue(forKey: first.number) { due.append(payload) }
        }
        return due
    }

    /// The instant of the first timer; `nil` if none is set.
    mutating func nextDue() -> LeaseClock.Instant? {
        firstEntry()?.due
    }

    private mutating func firstEntry() -> Entry? {
        while let first = heap.min {
            if payloads[first.number] != nil { return first }
            heap.removeMin()
        }
        return nil
    }

    /// Drops cancelled entries once they are the larger part.
    private mutating func compactIfNeeded() {
        guard heap.count > 64, heap.count > 2 * payloads.count else { return }
        heap = Heap(heap.unordered.filter { payloads[$0.number] != nil })
    }
}
