import Testing

@testable import DistributedLocks
@testable import TestSupport

/// How a session of the file store tracks the names that it uses, and decides which lock files to watch.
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
