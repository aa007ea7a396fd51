import DistributedLocks

extension LockKeys {
    /// A hash tag for each slot. The numbers with 14 binary digits all have different slots.
    private static let slotTags: [String] = {
        var tags = [String](repeating: "", count: HashSlot.all.count)
        for number in HashSlot.all {
            let digits = Array(String(HashSlot.all.count + number, radix: 2).utf8.dropFirst())
            tags[HashSlot.of(digits)] = String(decoding: digits, as: UTF8.self)
        }
        return tags
    }()

    /// The mark of the restart grace. In a cluster each slot has its own, since a script can read no other.
    ///
    /// It has the form of a note, so all versions skip it when they list locks, and refuse it as a name.
    static func restartMark(prefix: String, slot: Int?) -> KeyBytes {
        let tag = slot.map { "{\(slotTags[$0])}" } ?? ""
        return companion(.note, of: Array("\(prefix)dlock-restart\(tag)".utf8))
    }
}
