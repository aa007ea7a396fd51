import DistributedLocks

extension LockKeys {
    /// The lock whose note would have the key of the mark.
    static let serverMarkName = "dlock-server"
    private static let tagLength = 14

    /// For each change of a slot, the binary digits of a hash tag that have to be 1 for it. A CRC is linear, and the
    /// numbers with 14 binary digits all have different slots.
    private static let tagNumbers: [UInt16] = {
        var changes = [0]
        for digit in 0..<tagLength {
            let change = HashSlot.of(tag(0)) ^ HashSlot.of(tag(1 << digit))
            changes += changes.map { $0 ^ change }
        }
        var numbers = [UInt16](repeating: 0, count: changes.count)
        for (number, change) in changes.enumerated() { numbers[change] = UInt16(number) }
        return numbers
    }()

    /// The mark of a server; see mark.lua. That of a cluster's node is in one of its slots, unless the prefix has a
    /// hash tag.
    ///
    /// It has the form of a note, so all versions skip it when they list locks.
    static func serverMark(prefix: String, slot: Int? = nil) -> KeyBytes {
        let name = Array((prefix + serverMarkName).utf8)
        guard let slot, HashSlot.tag(of: name) == nil else { return companion(.note, of: name) }
        func mark(_ number: Int) -> KeyBytes { companion(.note, of: name + "{".utf8 + tag(number) + "}".utf8) }
        return mark(Int(tagNumbers[slot ^ HashSlot.of(mark(0).bytes)]))
    }

    private static func tag(_ number: Int) -> [UInt8] {
        Array(String(1 << tagLength + number, radix: 2).utf8.dropFirst())
    }
}
