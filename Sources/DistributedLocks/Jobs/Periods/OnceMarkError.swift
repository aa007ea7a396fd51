/// The work of a slot was done, but the slot may not be marked: another call may repeat the work.
///
/// Only with ``OnceGuarantee/atLeastOnce``.
public struct OnceMarkError: Error, Hashable, Sendable {
    /// The name of the lock.
    public let name: LockName
    /// The slot whose work was done.
    public let slot: OnceSlot
    /// Why the slot is not marked. After ``LockError/unreachable(store:reason:)`` it may be marked anyway.
    public let reason: LockError
}

extension OnceMarkError: CustomStringConvertible {
    /// For example
    /// `"nightly" has done its work for 2026-11-27T00:00:00.000Z, but that is not marked, and the work will be repeated: lost the lock "nightly": …`.
    public var description: String {
        let outcome =
            if case .lost = reason {
                "that is not marked, and the work will be repeated"
            } else {
                "that may not be marked, and the work may be repeated"
            }
        return printable("\"\(name)\" has done its work for \(slot), but \(outcome): \(reason)")
    }
}
