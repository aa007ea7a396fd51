import Testing

@testable import DLockCommands
@testable import DistributedLocks

/// Each `dlock run` lists the locks around its command in the variable `DLOCK_HELD`, outermost first, so that a nested
/// `dlock` knows them. The list must survive any lock name, skip malformed entries, and stay below 16 KiB.
@Suite struct SurroundingHoldsTests {
    private static func hold(_ name: [UInt8], _ number: UInt64, _ store: String) throws -> SurroundingHolds.Hold {
        let lock = OuterHold(name: try LockName(bytes: name), owner: OwnerID(high: number, low: number))
        return SurroundingHolds.Hold(store: store, lock: lock)
    }

    @Test func `Every lock around a command is named, in whatever store, and with any bytes in its name`() throws {
        let holds = [
            try Self.hold([0xFF, 0x20, 0x3A], 1, "file:///a b:c"),
            try Self.hold(Array("é".utf8), 2, "redis://u@host:1/2?x=y"),
        ]
        let text = holds.map(\.description).joined(separator: " ")
        let read = SurroundingHolds(["DLOCK_HELD": text + " nonsense 1:2:3"])
        #expect(read.holds == holds)
        #expect(read.text == text)
        #expect(read.locks(in: "file:///a b:c") == [holds[0].lock])
    }

    @Test func `Of thousands of enclosing locks, DLOCK_HELD keeps the innermost`() throws {
        let text = try (0..<5_000).map { try Self.hold([0x61], $0, "file:///s").description }.joined(separator: " ")
        let told = SurroundingHolds(["DLOCK_HELD": text]).text
        #expect(told.utf8.count < 16_384 && told.utf8.count > 16_000 && text.hasSuffix(told))
    }
}
