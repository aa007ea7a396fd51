import Testing

@testable import DistributedLocks
@testable import TestSupport

/// A session of the file store (one client) tracks the lock names that it uses, and watches only the lock files of
/// names that it has held for a whole beat: one tick of its thread. `age()` is called at each beat, and returns the
/// names whose watch starts, and those whose watch ends. `isSettled` says that the next beat would change nothing.
@Suite struct NameUsesTests {
    @Test func `Only the files of names that are held for a whole beat are watched`() throws {
        var uses = NameUses()
        let (waiting, held) = (try claim("x"), try claim("x"))
        uses.add(waiting, isHeld: false)
        #expect(uses.isSettled && uses.contains(held.name))
        uses.add(held, isHeld: true)
        #expect(uses.age() == ([], []))
        #expect(uses.age() == ([held.name], []))
        #expect(uses.isSettled)
        uses.remove(held, isHeld: true)
        #expect(uses.owners(of: held.name) == [waiting.owner])
        #expect(uses.age() == ([], [held.name]))
        uses.remove(waiting, isHeld: false)
        #expect(uses.isSettled && uses.all.isEmpty)
    }

    @Test func `A name that is held again at once stays watched, and its watch ends only once`() throws {
        var uses = NameUses()
        let claim = try claim("x")
        uses.add(claim, isHeld: true)
        _ = (uses.age(), uses.age())
        for _ in 0..<3 {
            uses.remove(claim, isHeld: true)
            uses.add(claim, isHeld: true)
            #expect(uses.age() == ([claim.name], []))
            #expect(uses.isSettled)
        }
        uses.remove(claim, isHeld: true)
        #expect(uses.age() == ([], [claim.name]))
        #expect(uses.age() == ([], []))
    }

    @Test func `A name that is held for less than a beat is never watched`() throws {
        var uses = NameUses()
        let claim = try claim("x")
        for _ in 0..<2 {
            uses.add(claim, isHeld: true)
            _ = uses.age()
            uses.remove(claim, isHeld: true)
        }
        #expect(uses.age() == ([], []) && uses.isSettled)
    }
}
