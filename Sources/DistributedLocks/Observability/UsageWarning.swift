import Synchronization

/// A use that is allowed, but most likely does not do what the program expects.
package enum UsageWarning: Hashable, Sendable {
    /// A named slot makes the lock forget one that has run a short time ago.
    case slotDisplaced(LockName, age: Duration)
    /// A request without a timeout waits for the `dlock` that has started this process.
    case waitsForEnclosingHold(LockName)
    /// A job is skipped because that `dlock` has its lock.
    case skippedForEnclosingHold(LockName)
    /// An at-most-once job is skipped for a run of its former schedule.
    case skippedForFormerSchedule(LockName)

    var name: LockName {
        switch self {
        case .slotDisplaced(let name, _), .waitsForEnclosingHold(let name), .skippedForEnclosingHold(let name),
            .skippedForFormerSchedule(let name):
            name
        }
    }
}

extension UsageWarning: CustomStringConvertible {
    package var description: String {
        switch self {
        case .slotDisplaced(let name, let age):
            """
            "\(name)" remembers only its last \(OnceNote.mostEarlier + 1) slots, so one that ran \(age.ageText) ago \
            can now run again. Slots are no idempotency keys: record those in your own database
            """
        case .waitsForEnclosingHold(let name):
            """
            an enclosing dlock holds "\(name)" until its command ends, so this request may wait forever; take the \
            lock only once
            """
        case .skippedForEnclosingHold(let name):
            "the job \"\(name)\" is skipped, since an enclosing dlock holds its lock; take the lock only once"
        case .skippedForFormerSchedule(let name):
            """
            the job "\(name)" is skipped, since its schedule has changed, and its last run counts for this period \
            too. An at-least-once job would run
            """
        }
    }
}

/// Remembers which ``UsageWarning``s have been given, so that a program that polls does not flood its log.
package final class GivenWarnings: Sendable {
    private enum Topic: Hashable {
        case displacedSlot
        case enclosingHold
        /// Each job can lose a run, so each gets its warning.
        case formerSchedule(LockName)
    }

    static let ofProcess = GivenWarnings()
    private static let mostTopics = 1_000

    private let topics = Mutex<Set<Topic>>([])

    package init() {}

    func contains(_ warning: UsageWarning) -> Bool {
        topics.withLock { $0.contains(Self.topic(of: warning)) }
    }

    /// Returns whether the warning is the first of its kind.
    func insert(_ warning: UsageWarning) -> Bool {
        topics.withLock { topics in
            if topics.count >= Self.mostTopics { topics.removeAll() }
            return topics.insert(Self.topic(of: warning)).inserted
        }
    }

    private static func topic(of warning: UsageWarning) -> Topic {
        switch warning {
        case .slotDisplaced: .displacedSlot
        case .waitsForEnclosingHold, .skippedForEnclosingHold: .enclosingHold
        case .skippedForFormerSchedule(let name): .formerSchedule(name)
        }
    }
}
