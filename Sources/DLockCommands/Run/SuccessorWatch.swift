import DistributedLocks

/// Finds the waiter that may replace a run with `--sequence`: one with an equal or higher number.
///
/// A waiter with a lower number is superseded; with `--rerun` or `--reset-sequence` it waits. A waiter without a
/// number, or with one that belongs to another lock name, waits and keeps its place. A waiter with `--also` queues for
/// one lock at a time, so it ends the run only once it queues for a lock that the run has.
///
/// A run with `--rerun` is ended only for the highest number that has started, or a higher one. If 415 has run, then
/// 415 and 416 end a rollback with `--rerun --sequence 412`, but 413 does not.
struct SuccessorWatch: Sendable {
    private static let polls = PollInterval(.milliseconds(100) ... .seconds(2))
    /// A waiter counts if two reads this far apart show it: a request that does not wait can queue for a moment.
    private static let confirmation = Duration.milliseconds(100)

    let service: LockService
    /// The name that the number belongs to.
    let name: LockName
    let number: UInt64

    /// Follows the status of one of the run's locks, also through outages, until such a waiter is in its queue.
    func wait(at lock: LockName) async throws {
        let follower = StatusFollower(service, polls: Self.polls, throttle: .fixed(Self.confirmation))
        while true {
            let waiters = (try? await follower.status(of: .participants(lock)))?.waiters ?? []
            let candidates = waiters.filter { waiter in waiter.holder.sequence.map { $0 >= number } ?? false }
            if !candidates.isEmpty {
                try await service.clock.sleep(for: Self.confirmation)
                guard let owners = try? await successors(at: lock) else {
                    try await service.clock.sleep(for: .seconds(1))
                    continue
                }
                if !owners.isDisjoint(with: candidates.map(\.owner)) { return }
            }
            try await follower.waitForChange()
        }
    }

    /// The waiters in a queue that would start after this run.
    func successors(at lock: LockName) async throws -> Set<OwnerID?> {
        // Under `--rerun` the stored number is higher, and supersedes the waiters below it.
        let least = max(number, try await service.lock(name).highestSequence() ?? 0)
        let waiters = try await service.waiters(of: lock, inSequenceOf: name)
        let successors = waiters.filter { $0.mayWait && $0.number >= least }
        return Set(successors.map(\.owner))
    }
}
