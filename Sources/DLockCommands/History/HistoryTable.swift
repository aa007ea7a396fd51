import DistributedLocks

/// A history for people.
struct HistoryTable {
    let records: [HoldRecord]

    var lines: [String] {
        let isPool = records.contains { $0.resource != nil }
        let isJob = records.contains { $0.slot != nil }
        let columns = [
            column("START") { $0.began.localLogText },
            isJob ? column("FOR") { $0.slot.map { printable($0) } } : nil,
            column("WAIT") { $0.waited?.ageText },
            column("DURATION") { $0.duration?.ageText },
            column("OUTCOME") { $0.outcome.text + ($0.wasReplaced ? ", replaced" : "") },
            isPool ? column("RESOURCE") { $0.resource.map { printable($0) } } : nil,
            column("TOKEN") { $0.token.description },
            ["HOLDER"] + records.map(\.holder.description),
        ].compactMap(\.self)
        return (0...records.count).map { row in columns.map { $0[row] }.joined(separator: "  ") }
    }

    private func column(_ title: String, _ cell: (HoldRecord) -> String?) -> [String] {
        let cells = [title] + records.map { cell($0) ?? "-" }
        let width = cells.map(\.width).max() ?? 0
        return cells.map { $0 + String(repeating: " ", count: width - $0.width) }
    }
}
