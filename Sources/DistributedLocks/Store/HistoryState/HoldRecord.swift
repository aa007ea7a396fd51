/// One entry in the history of a lock: who held it, when, and how the work ended; see docs/guides/sequences.md. The
/// work is a command of `dlock`, or a body (a closure that runs under the lock). Long texts are shortened, and end in
/// `…`.
public struct HoldRecord: Hashable, Sendable {
    /// How the work has ended.
    public enum Outcome: Hashable, Sendable {
        /// No end is recorded, and its lease is still held.
        case running
        /// The exit code of a command, which is 128 + n after signal n; for a body, 0 if it has returned and 1 if it
        /// has thrown.
        case ended(code: Int32)
        /// The lock was lost during the work.
        case lost
        /// The work was stopped at ``LockOptions/holdAtMost``.
        case heldTooLong
        /// The lease has ended, and no end is recorded: the holder has died, or could not reach the store. The record
        /// of a command also has this outcome for a moment after its release.
        case interrupted
    }

    /// The holder's host, user, process id, label and sequence number.
    public internal(set) var holder: Holder
    /// For a pool of named resources, such as GPUs: those that were held, joined by commas.
    public internal(set) var resource: String?
    /// For an attempt of a job: the name of its slot, or the start of its period with the offset of the job's zone, such
    /// as `2027-01-07T00:00+01:00`.
    public internal(set) var slot: String?
    /// The fencing token; that of the first resource if there are several.
    public internal(set) var token: FencingToken
    /// How long the holder waited for the lock; `nil` under a detached lease, which no process holds.
    public internal(set) var waited: Duration?
    /// When the work began, by the clock of the store.
    public internal(set) var began: UnixTime
    /// How long the work took; `nil` if no end is recorded.
    public internal(set) var duration: Duration?
    /// How the work has ended.
    public internal(set) var outcome = Outcome.running
    /// Whether `dlock run --replaceable` has ended the command for a waiter.
    package internal(set) var wasReplaced = false

    /// Identifies the record, which makes a repeated write idempotent.
    let id: UInt64
    /// The lower half of the random ID of the request for the lock.
    let owner: UInt64
}
