/// Events that wait for room in the pipe. A renewal replaces the one before it.
///
/// The answers to `status` can take megabytes each. They leave one at a time, after all other events, so that a burst
/// of them delays no renewal. Until then they share their text.
struct EventBacklog {
    private var lines: [[UInt8]] = []
    /// The index of the last line of each id, if that is a renewal.
    private var renewals: [Int64: Int] = [:]
    private var statuses: [(event: ServeEvent, size: Int)] = []
    private(set) var byteCount = 0

    mutating func append(_ event: ServeEvent) {
        if case .answered(_, let answer) = event, case .encoded(let text) = answer.value {
            statuses.append((event, text.utf8.count))
            byteCount += text.utf8.count
            return
        }
        let line = Self.line(of: event)
        byteCount += line.count
        guard case .renewed(let id, _) = event else {
            if let id = event.id { renewals[id] = nil }
            lines.append(line)
            return
        }
        if let index = renewals[id] {
            byteCount -= lines[index].count
            lines[index] = line
        } else {
            renewals[id] = lines.count
            lines.append(line)
        }
    }

    /// Removes what is to be written next; empty if no event waits.
    mutating func takeBytes() -> [UInt8] {
        var bytes = Array(lines.joined())
        byteCount -= bytes.count
        lines = []
        renewals = [:]
        if !statuses.isEmpty {
            let status = statuses.removeFirst()
            bytes += Self.line(of: status.event)
            byteCount -= status.size
        }
        return bytes
    }

    private static func line(of event: ServeEvent) -> [UInt8] {
        var bytes: [UInt8] = []
        event.write(to: &bytes)
        return bytes
    }
}
