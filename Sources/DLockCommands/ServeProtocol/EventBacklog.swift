/// Events that wait for room in the pipe. A renewal replaces the one before it.
struct EventBacklog {
    private var lines: [[UInt8]] = []
    /// The index of the last line of each id, if that is a renewal.
    private var renewals: [Int64: Int] = [:]
    private(set) var byteCount = 0

    var bytes: [UInt8] { Array(lines.joined()) }

    mutating func append(_ event: ServeEvent) {
        var writer = JSONLineWriter()
        event.write(to: &writer)
        let line = writer.bytes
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
}
