/// A change of a history. It may be applied twice.
enum HistoryChange: Sendable {
    /// Appends a record whose work began at `start`, or updates it if it is there.
    case add(HoldRecord, start: LeaseClock.Instant)
    case update(HoldRecord)
    case remove(id: UInt64)

    /// The id of the record.
    var id: UInt64 {
        switch self {
        case .add(let record, _), .update(let record): record.id
        case .remove(let id): id
        }
    }

    var isAddition: Bool {
        if case .add = self { true } else { false }
    }

    /// Whether it follows a write of the work's start that was not confirmed.
    var addsEndedWork: Bool {
        if case .add(let record, _) = self { record.outcome != .running } else { false }
    }

    /// The same change for a record that is stored already.
    var asUpdate: HistoryChange {
        if case .add(let record, _) = self { .update(record) } else { self }
    }

    /// Changes the record if the page has it, and returns whether it does.
    func apply(to page: inout HistoryPage) -> Bool {
        switch self {
        case .add(let record, _), .update(let record): page.replace(id, with: record)
        case .remove: page.replace(id, with: nil)
        }
    }
}
