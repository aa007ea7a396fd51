/// An acquire that runs in a background task, so that the waiter of a pool can queue for several locks at once.
///
/// Dropping the value stops nothing. The caller must either take over the lease or call ``withdraw(_:and:)``, or the
/// lock stays held.
struct PendingLease: Sendable {
    private let task: Task<Void, any Error>
    private let outcome = Latch<Result<Lease, any Error>>()
    /// Opens with the contention when the claim is queued, or with `nil` when the acquire ends without that.
    private let queued = Latch<Contention?>()

    /// Starts the acquire. `onChange` is called when the acquire ends, and when its lease is lost.
    init(
        _ lock: DistributedLock,
        as owner: OwnerID,
        at place: KeptPlace? = nil,
        _ limit: WaitLimit,
        onChange: @escaping @Sendable () -> Void = {}
    ) {
        task = Task.begun(on: lock.service.configuration.taskExecutor) { [outcome, queued] in
            do {
                let lease = try await lock.service.acquirePart(lock, as: owner, at: place, limit) { queued.open($0) }
                outcome.open(.success(lease))
                lease.onLoss { _ in onChange() }
            } catch is CancellationError where !Task.isCancelled {
                // This task was not cancelled, so a forced release through the same store object has ended the wait.
                outcome.open(.failure(LockError.lost(lock.name, .revoked)))
            } catch {
                outcome.open(.failure(error))
            }
            queued.open(nil)
            onChange()
        }
    }

    /// `nil` while the acquire is running.
    var result: Result<Lease, any Error>? { outcome.current }

    var lease: Lease? { try? result?.get() }

    /// Waits until the claim is queued, and returns what blocks it; `nil` if the acquire has ended without queueing.
    @discardableResult
    func waitUntilQueued() async throws -> Contention? { try await queued.value() }

    /// Waits for the lease.
    func value() async throws -> Lease { try await outcome.value().get() }

    /// Waits until the acquire has ended, but at most until `instant`.
    func wait(until instant: LeaseClock.Instant, on clock: LeaseClock) async {
        await outcome.wait(until: instant, on: clock)
    }

    /// Cancels the acquires, and releases their leases together with `others`. All requests are started before any is
    /// awaited, so that their round trips overlap.
    static func withdraw(_ all: [PendingLease], and others: [Lease] = []) async {
        for pending in all { pending.task.cancel() }
        for lease in others + all.compactMap(\.lease) { lease.beginRelease() }
        for pending in all { _ = await pending.task.result }
        // The leases are collected again, since an acquire may have been granted before it saw the cancellation.
        await LeaseGroup(leases: others + all.compactMap(\.lease)).release()
    }
}
