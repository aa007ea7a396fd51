/// An acquire that runs beside its caller. It must end in ``withdraw(_:and:)``, unless the caller has taken its lease.
struct PendingLease: Sendable {
    private let task: Task<Void, any Error>
    private let outcome = Latch<Result<Lease, any Error>>()
    private let placed = Latch<Contention?>()

    /// Begins to acquire. `onChange` is called when that ends, and when the lease is lost.
    init(
        _ lock: DistributedLock,
        as owner: OwnerID,
        at place: KeptPlace? = nil,
        _ limit: WaitLimit,
        onChange: @escaping @Sendable () -> Void = {}
    ) {
        task = Task.begun(on: lock.service.configuration.taskExecutor) { [outcome, placed] in
            do {
                let lease = try await lock.service.acquirePart(lock, as: owner, at: place, limit) { placed.open($0) }
                outcome.open(.success(lease))
                lease.onLoss { _ in onChange() }
            } catch is CancellationError where !Task.isCancelled {
                // The claim was withdrawn by force, through the same store object.
                outcome.open(.failure(LockError.lost(lock.name, .revoked)))
            } catch {
                outcome.open(.failure(error))
            }
            placed.open(nil)
            onChange()
        }
    }

    /// `nil` while it waits.
    var result: Result<Lease, any Error>? { outcome.current }

    var lease: Lease? { try? result?.get() }

    /// Waits until the claim is queued, or the acquire has ended; then the result is `nil`.
    @discardableResult
    func place() async throws -> Contention? { try await placed.value() }

    func value() async throws -> Lease { try await outcome.value().get() }

    func wait(until instant: LeaseClock.Instant, on clock: LeaseClock) async {
        await outcome.wait(until: instant, on: clock)
    }

    /// Ends acquires, and releases their leases and some others, all at the same time.
    static func withdraw(_ all: [PendingLease], and others: [Lease] = []) async {
        for pending in all { pending.task.cancel() }
        for lease in others + all.compactMap(\.lease) { lease.beginRelease() }
        for pending in all { _ = await pending.task.result }
        await LeaseGroup(leases: others + all.compactMap(\.lease)).release()
    }
}
