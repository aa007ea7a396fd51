import Synchronization

/// Recognizes the task that has made it. A task-local value would not do, since other tasks inherit it.
final class BodyTask: Sendable {
    private let identity = BodyTask.currentIdentity
    private let hasEnded = Atomic(false)

    private static var currentIdentity: Int? {
        withUnsafeCurrentTask { $0?.hashValue }
    }

    var isCurrent: Bool {
        guard !hasEnded.load(ordering: .sequentiallyConsistent) else { return false }
        return identity == Self.currentIdentity
    }

    /// To be called before the task ends: a later task can get the same identity.
    func end() {
        hasEnded.store(true, ordering: .sequentiallyConsistent)
    }
}
