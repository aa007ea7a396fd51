/// The slots of a job for which its mark has no room.
///
/// A note has room for about 38 slots, and on Kubernetes each note is an object. So slots share their notes by a prefix
/// of their hash: a slot is in the note of its first digit, or, if that was full, in that of its first two digits, and
/// so on. A lookup reads all of them together, since a full note may have expired before those that follow it.
struct SlotArchive: Sendable {
    /// The most digits in the name of a note. That is room for tens of millions of slots.
    private static let depth = 5

    let lock: DistributedLock

    /// The run that a slot had before it was displaced.
    func run(in slot: OnceSlot) async throws -> OnceRun? {
        let digest = slot.digest
        return try await pages(for: digest).lazy.compactMap { $0.page[digest] }.first?.run(in: slot)
    }

    /// Saves a slot as durably as a mark. The caller holds the job's lock, and has not displaced the slot yet.
    func save(_ slot: OnceNote.EarlierSlot, at now: UnixTime) async throws {
        let pages = try await pages(for: slot.digest)
        let homes = pages.filter { $0.page[slot.digest] != nil }
        for (note, page) in homes.isEmpty ? pages : homes where page.saving(slot, at: now) != nil {
            var isSaved = false
            try await note.update { stored in
                // A holder that has lost the job's lock may have written meanwhile.
                let changed = try self.page(stored.bytes, of: page.generation).saving(slot, at: now)
                isSaved = changed != nil
                return changed?.bytes
            }
            if isSaved { return }
        }
        throw LockError.storeFailed(
            store: lock.service.store.label,
            reason: "\"\(excerpt(lock.name.text))\" has more slots than it can remember; divide them among several jobs"
        )
    }

    /// Forgets all slots. The notes cannot be listed, so a new generation begins, and they expire.
    func forget() async throws {
        try await note("").update { stored in
            let former = try page(stored.bytes, of: 0).generation
            // The time exceeds all generations that have expired.
            return SlotPage(generation: max(former &+ 1, stored.storeTime.microseconds)).bytes
        }
    }

    /// The notes that may have a slot, the one with the shortest name first.
    private func pages(for digest: UInt64) async throws -> [(note: SideNote, page: SlotPage)] {
        // The digests of similar names share many bits, which the multiplication spreads.
        let hash = digest &* 0x9E37_79B9_7F4A_7C15
        let digits = (1...Self.depth).map { String((hash >> (64 - 4 * $0)) & 0xF, radix: 16) }
        let notes = try (1...Self.depth).map { try note("-" + digits.prefix($0).joined()) }
        let texts = try await lock.service.together([try note("")] + notes) { try await $0.read() }.map { try $0.get() }
        let generation = try page(texts[0], of: 0).generation
        return try zip(notes, texts.dropFirst()).map { ($0, try page($1, of: generation)) }
    }

    private func note(_ suffix: String) throws(LockError) -> SideNote {
        try SideNote("ran\(suffix)", of: lock.name, lock.service, isDurable: true)
    }

    /// The page in a note; an empty one if it is older than `generation`.
    private func page(_ bytes: [UInt8], of generation: Int64) throws(LockError) -> SlotPage {
        guard let page = SlotPage(bytes) else {
            throw .storeFailed(
                store: lock.service.store.label,
                reason:
                    "the slots of \"\(excerpt(lock.name.text))\" were saved by a newer version of this package; upgrade this program"
            )
        }
        return page.generation >= generation ? page : SlotPage(generation: generation)
    }
}
