import Synchronization

/// A use that is allowed, but most likely does not do what the program expects.
package enum UsageWarning: Hashable, Sendable {
    /// A request without a timeout waits for the `dlock` that has started this process.
    case waitsForEnclosingHold(LockName)
    /// An at-most-once job is skipped for a run of its former schedule.
    case skippedForFormerSchedule(LockName)
    /// An at-most-once job is skipped, and the run of its period has failed.
    case skippedForFailedRun(LockName, slot: String, failure: String)
    /// The history may lack an attempt of a job, or its end.
    case attemptNotRecorded(LockName, reason: String)

    var name: LockName {
        switch self {
        case .waitsForEnclosingHold(let name), .skippedForFormerSchedule(let name),
            .skippedForFailedRun(let name, _, _),
            .attemptNotRecorded(let name, _):
            name
        }
    }
}

extension UsageWarning: CustomStringConvertible {
    package var description: String {
        switch self {
        case .waitsForEnclosingHold(let name):
            """
            an enclosing dlock holds "\(name)" until its command ends, so this request may wait forever; take the \
            lock only once
            """
        case .skippedForFailedRun(let name, let slot, let failure):
            """
            the job "\(name)" is skipped, though its run for \(slot) has \(failure); repeat \
            it with rerun, or make the job run at least once
            """
        case .attemptNotRecorded(let name, let reason):
            "the history of \"\(name)\" could not be written: \(reason)"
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
        case enclosingHold
        /// Each job can lose a run, so each gets its warning.
        case formerSchedule(LockName)
        case failedRun(LockName, slot: String)
        case history(LockName)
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
        case .waitsForEnclosingHold: .enclosingHold
        case .skippedForFormerSchedule(let name): .formerSchedule(name)
        case .skippedForFailedRun(let name, let slot, _): .failedRun(name, slot: slot)
        case .attemptNotRecorded(let name, _): .history(name)
        }
    }
}
