import NetworkSupport

/// Which primary of a cluster has which hash slots, as one node has said.
struct SlotMap: Hashable, Sendable {
    /// Slots that follow each other, and their primary.
    struct Run: Hashable, Sendable {
        let slots: Range<Int>
        let primary: HostAddress
    }

    /// In order. Neighbours with the same primary are one run.
    private(set) var runs: [Run] = []
    /// All nodes that the answer has named, replicas too.
    private(set) var nodes: [HostAddress] = []
    /// The identifiers of the primaries, which are the same under each of their addresses.
    private var primaryIDs: [HostAddress: String] = [:]
    /// Whether a primary has announced no address that can be used.
    private(set) var hasUnknownEndpoint = false

    /// Reads the reply to `CLUSTER SLOTS`; `CLUSTER SHARDS` would need Redis 7.0. A slot whose entry makes no sense has
    /// no primary.
    ///
    /// - Parameters:
    ///   - reply: The reply.
    ///   - host: The host that was asked, which counts for nodes without a host.
    ///   - rule: Which addresses can be used.
    init(_ reply: RESPValue, from host: String, _ rule: AnnouncementRule = AnnouncementRule()) {
        var (found, seen): ([Run], Set<HostAddress>) = ([], [])
        for entry in reply.elements?.compactMap(\.elements) ?? [] where entry.count >= 3 {
            let members = Self.members(of: entry, from: host, rule)
            if members[0] == nil { hasUnknownEndpoint = true }
            nodes += members.compactMap(\.self).filter { seen.insert($0).inserted }
            guard let first = entry[0].number, let last = entry[1].number, let primary = members[0],
                0 <= first, first <= last, last < HashSlot.all.upperBound
            else { continue }
            primaryIDs[primary] = entry[2].elements?.dropFirst(2).first?.text
            found.append(Run(slots: Int(first)..<Int(last) + 1, primary: primary))
        }
        for run in found.sorted(by: { $0.slots.lowerBound < $1.slots.lowerBound }) { append(run) }
    }

    /// The primary of a slot; `nil` if it has none.
    func primary(of slot: Int) -> HostAddress? { run(with: slot)?.primary }

    /// The first slot of each primary.
    var firstSlots: [(slot: Int, primary: HostAddress)] {
        var seen: Set<HostAddress> = []
        return runs.filter { seen.insert($0.primary).inserted }.map { ($0.slots.lowerBound, $0.primary) }
    }

    var primaries: [HostAddress] { firstSlots.map(\.primary) }

    /// Whether a primary of another map is one here too, perhaps under another address.
    func hasPrimary(_ node: HostAddress, of other: SlotMap) -> Bool {
        guard let id = other.primaryIDs[node], !id.isEmpty else { return runs.contains { $0.primary == node } }
        return primaryIDs.values.contains(id)
    }

    /// The slot for the mark of a primary, or one of its next choices; `nil` if it has no slot.
    ///
    /// A mark in another slot can cost a pause. Resharding moves slots in order, so the lowest one would change with
    /// each step. The choice is therefore the slot whose number ends with the most binary ones.
    static func markSlot(skipping count: Int, among isOwn: (Int) -> Bool) -> Int? {
        var choices: [Int] = []
        for ones in (0...HashSlot.all.count.trailingZeroBitCount).reversed() where choices.count <= count {
            let slots = stride(from: 1 << ones - 1, to: HashSlot.all.count, by: 2 << ones)
            choices += slots.filter(isOwn)
        }
        return choices.isEmpty ? nil : choices[count % choices.count]
    }

    /// Gives one slot to a primary.
    mutating func move(_ slot: Int, to primary: HostAddress) {
        let former = runs
        runs = []
        for run in former { append(Run(slots: run.slots.clamped(to: 0..<slot), primary: run.primary)) }
        append(Run(slots: slot..<slot + 1, primary: primary))
        let later = slot + 1..<HashSlot.all.upperBound
        for run in former { append(Run(slots: run.slots.clamped(to: later), primary: run.primary)) }
    }

    /// The primaries that have a slot here which they do not have in another map.
    func primaries(withSlotsMissingIn other: SlotMap) -> Set<HostAddress> {
        let changed = runs.filter { run in
            guard let same = other.run(with: run.slots.lowerBound) else { return true }
            return same.primary != run.primary || same.slots.upperBound < run.slots.upperBound
        }
        return Set(changed.map(\.primary))
    }

    /// The place of a slot in ``runs``; `nil` if it has no primary.
    func place(of slot: Int) -> Int? {
        var (low, high) = (0, runs.count)
        while low < high {
            let middle = (low + high) / 2
            if runs[middle].slots.upperBound <= slot { low = middle + 1 } else { high = middle }
        }
        return low < runs.count && runs[low].slots.contains(slot) ? low : nil
    }

    private func run(with slot: Int) -> Run? { place(of: slot).map { runs[$0] } }

    /// Leaves out a run that is empty, or begins within the last one.
    private mutating func append(_ run: Run) {
        guard !run.slots.isEmpty, run.slots.lowerBound >= runs.last?.slots.upperBound ?? 0 else { return }
        guard let last = runs.last, last.primary == run.primary, last.slots.upperBound == run.slots.lowerBound else {
            return runs.append(run)
        }
        runs[runs.count - 1] = Run(slots: last.slots.lowerBound..<run.slots.upperBound, primary: run.primary)
    }
}

extension SlotMap {
    /// Reads the reply to `CLUSTER SLOTS` for the nodes of one slot: its primary, and then the replicas that have not
    /// failed. A node without an address that can be used is `nil`.
    static func shard(of slot: Int, in reply: RESPValue, from host: String, _ rule: AnnouncementRule) -> [HostAddress?]
    {
        let entry = reply.elements?.compactMap(\.elements).first { entry in
            guard entry.count >= 3, let first = entry[0].number, let last = entry[1].number else { return false }
            return first <= slot && slot <= last
        }
        return members(of: entry ?? [], from: host, rule)
    }

    private static func members(of entry: [RESPValue], from host: String, _ rule: AnnouncementRule) -> [HostAddress?] {
        entry.dropFirst(2).map { node in
            guard let fields = node.elements, fields.count >= 2 else { return nil }
            return rule.node(fields[0].text ?? "", port: fields[1].number, from: host)
        }
    }
}

extension RESPError {
    /// Stands for a primary whose announced address cannot be used. It may pass: host names spread by gossip.
    static let unknownEndpoint = RESPError(
        code: "CLUSTERDOWN",
        message: """
            a primary announces no address that can be used from here ("?" for a missing cluster-announce-hostname, \
            0.0.0.0, or loopback); \(AnnouncementRule.remedy)
            """
    )
}
