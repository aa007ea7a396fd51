/// One note of a ``SlotArchive``. The format is in docs/internals/formats.md.
struct SlotPage: Hashable, Sendable {
    /// Pages of an earlier generation have been forgotten.
    var generation: Int64 = 0
    private(set) var slots: [OnceNote.EarlierSlot] = []

    /// A new slot is added only below this length. The rest is for that slot, and for outcomes that change.
    private static let fullLength = LockNote.maximumLength - 96
    private static let header = FormatMark(word: "dlock-slots ", version: 1)

    init(generation: Int64) {
        self.generation = generation
    }

    /// Reads a note, and skips what is damaged; `nil` if only newer versions of this package read it.
    init?(_ bytes: [UInt8]) {
        let lines = String(decoding: bytes, as: UTF8.self).split(separator: "\n")
        guard !Self.header.isOlder(than: String(lines.first ?? "")) else { return nil }
        guard lines.count >= 2, lines[0] == Self.header.description else { return }
        generation = Int64(lines[1]) ?? 0
        slots = lines.dropFirst(2).compactMap { OnceNote.EarlierSlot($0) }
    }

    var bytes: [UInt8] {
        Array((["\(Self.header)", "\(generation)"] + slots.map(\.description)).joined(separator: "\n").utf8)
    }

    subscript(digest: UInt64) -> OnceNote.EarlierSlot? { slots.first { $0.digest == digest } }

    /// The page with this slot; `nil` if it has no room, even without the slots that need not be remembered any more.
    func saving(_ slot: OnceNote.EarlierSlot, at now: UnixTime) -> SlotPage? {
        var page = self
        if let index = slots.firstIndex(where: { $0.digest == slot.digest }) {
            page.slots[index] = slot
            return page
        }
        if isFull { page.slots.removeAll { now.age(of: $0.began) ?? .zero > OnceSchedule.namedSlotLifetime } }
        guard !page.isFull else { return nil }
        page.slots.append(slot)
        return page
    }

    private var isFull: Bool { bytes.count > Self.fullLength }
}
