import Testing

@testable import DistributedLocks

/// `ChangeObservers` keeps the one-shot signals of readers that wait for a change of a lock. A signal that its reader
/// has dropped must leave the table, or the table would leak. The tests drop a signal by keeping no reference to it.
@Suite struct ChangeObserversTests {
    /// A key whose references show whether the table still has it.
    private final class Key: Hashable, Sendable {
        static func == (lhs: Key, rhs: Key) -> Bool { lhs === rhs }

        func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
    }

    private let observers = ChangeObservers<Key>()

    @Test func `A dropped signal leaves no entry`() {
        var key = Key()
        observers.add(ChangeSignal(), for: key)
        let isForgotten = isKnownUniquelyReferenced(&key)
        #expect(isForgotten)
    }

    @Test func `A dropped signal does not keep the other signals of its name from being raised`() {
        let key = Key()
        let kept = ChangeSignal()
        observers.add(kept, for: key)
        observers.add(ChangeSignal(), for: key)
        observers.raise(key)
        #expect(kept.isRaised)
    }
}
