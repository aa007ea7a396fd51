/// A further note of a lock, under the name `NAME:dlock-WORD`. The lock's own note belongs to jobs that run once.
///
/// An update locks that name for a moment. The store checks the claim with the write, so an update is atomic, even if
/// its client is paused or has lost `NAME`.
///
/// The longest suffix, `:dlock-history-N`, leaves 1,008 bytes for `NAME`.
struct SideNote: Sendable {
    /// The lock of one update.
    private struct Hold {
        let claim: LockClaim
        var lease: Lease?
        let release: @Sendable () async -> Void
    }

    /// From the last update.
    private static let lifetime = Duration.seconds(2 * 366 * 86_400)
    /// How long a writer stays in a queue that moves.
    static let longestWait = Duration.seconds(120)

    private let service: LockService
    private let name: LockName
    /// Whether it can be updated while a closed service keeps its store open for bodies.
    private let outlastsClosing: Bool
    /// See ``DurableWrite``.
    private let isDurable: Bool
    /// What it means for the user if a durable write can be neither confirmed nor undone.
    var uncertainty: String?

    private var store: any LockStore { service.store }

    init(
        _ word: String,
        of lock: LockName,
        _ service: LockService,
        outlastsClosing: Bool = false,
        isDurable: Bool = false
    ) throws(LockError) {
        guard service.capabilities.keepsNotes else {
            throw .unsupported(store: service.store.label, feature: "sequences and histories, which need notes")
        }
        guard let name = try? LockName(bytes: lock.bytes + ":dlock-\(word)".utf8) else {
            throw .invalid(
                "the name \"\(excerpt(lock.text))\" is too long for a sequence, a history or many slots; shorten it"
            )
        }
        (self.service, self.name) = (service, name)
        self.outlastsClosing = outlastsClosing
        self.isDurable = isDurable
    }

    func read() async throws -> [UInt8] {
        try await service.outages.outlastingSlowLookup(name) { try await store.peekNote(of: name) }
    }

    /// Replaces the note, unless `change` returns `nil`. Retries during an outage, so `change` may see its own result.
    func update(_ change: (LockNote) async throws -> [UInt8]?) async throws {
        let limit = service.outages.requestLimit
        // An attempt in a moving queue can outlast the limit.
        var isFirst = true
        while try await !service.outages.retrying(name, limit, { _ in try await attempt(change) }) {
            defer { isFirst = false }
            guard !isFirst, let deadline = limit.deadline, deadline <= service.clock.now else { continue }
            throw LockError.storeFailed(store: store.label, reason: "other clients keep \"\(name)\" locked; retry")
        }
    }

    private func attempt(_ change: (LockNote) async throws -> [UInt8]?) async throws -> Bool {
        guard let hold = try await lock() else { return false }
        do {
            var isDone = true
            let former = try await store.note(of: name)
            if let bytes = try await change(former) {
                isDone = try await write(bytes, replacing: former.bytes, under: hold.claim)
                // A history can need several writes.
                if isDone { service.noteQueueMoved() }
            }
            if let lease = hold.lease {
                await service.sendRelease(of: [lease])
            } else {
                await hold.release()
            }
            return isDone
        } catch {
            // Awaited, or a retry would take its own release for a queue that moves.
            await hold.release()
            throw error
        }
    }

    /// A durable write that the server has taken, and could not keep, is undone: no work starts under it.
    private func write(_ bytes: [UInt8], replacing former: [UInt8], under claim: LockClaim) async throws -> Bool {
        do {
            return try await store.writeNote(bytes, under: claim, keptFor: Self.lifetime, isDurable: isDurable)
        } catch  where isDurable && (error as? LockError)?.isRefusal != true {
            // In a task of its own, since the error may be a cancellation.
            let undoing = Task.begun(on: service.configuration.taskExecutor) { await undo(to: former, under: claim) }
            guard (try? await undoing.value) != true, let error = error as? LockError else { throw error }
            throw uncertainty.map(error.adding) ?? error
        }
    }

    private func undo(to former: [UInt8], under claim: LockClaim) async -> Bool {
        guard (try? await store.writeNote(former, under: claim, keptFor: Self.lifetime)) == true else { return false }
        await service.facets?.saveRemoval(of: .note, beside: name)
        return true
    }

    private func lock() async throws -> Hold? {
        do {
            if let hold = try await lock(timeout: .zero) { return hold }
        } catch let error as LockError where error.cause == .paused {
            // The request below waits for its end.
        }
        let executor = service.configuration.taskExecutor
        let request = Task.begun(on: executor) {
            try await service.capabilities.writesCompete ? poll() : lock(timeout: Self.longestWait)
        }
        let watch = Task.begun(on: executor) {
            defer { request.cancel() }
            try await WriterWatch(service: service, name: name).run()
        }
        let result = await request.resultPassingCancellation
        watch.cancel()
        do {
            guard let hold = try result.get() else { return nil }
            service.noteQueueMoved()
            return hold
        } catch is CancellationError where !Task.isCancelled {
            try await watch.value
            return nil
        }
    }

    /// A try of a busy lock only reads. A crowd that queued would keep the holder from writing.
    private func poll() async throws -> Hold? {
        let end = service.clock.now.advanced(by: Self.longestWait)
        var backoff = Backoff(random: service.configuration.random)
        while service.clock.now < end {
            try await service.clock.sleep(for: backoff.next() * 2)
            if let hold = try await lock(timeout: .zero) { return hold }
        }
        return nil
    }

    private func lock(timeout: Duration) async throws -> Hold? {
        let lock = service.lock(name, options: service.briefOptions(label: LockStatus.noteLabel))
        let owner = OwnerID(from: service.configuration.random)
        let limit = service.waitLimit(timeout: timeout)
        do {
            let lease = try await service.acquirePart(lock, as: owner, limit)
            return Hold(claim: lease.record.claim, lease: lease) { await lease.release() }
        } catch let error as LockError where error.isConflict {
            return nil
        } catch LockError.closed where outlastsClosing && service.keeper.usage.bodies.count > 0 {
            return try await lockWithoutLease(lock, limit)
        }
    }

    /// A closed service keeps no new lease. This claim is not renewed; if it expires, the store refuses the write.
    private func lockWithoutLease(_ lock: DistributedLock, _ limit: WaitLimit) async throws -> Hold? {
        let owner = OwnerID(from: service.configuration.random)
        var request = service.makeRequest(lock, waitLimit: limit, owner: owner, onQueued: nil)
        request.interruption = .never
        let hold = Hold(claim: request.claim) { [keeper = service.keeper, request] in
            await keeper.withdraw(request.claim, ttl: request.ttl, until: keeper.cleanupDeadline)
        }
        do {
            guard case .granted = try await store.acquire(request) else { return nil }
            return hold
        } catch {
            await hold.release()
            if case LockError.timedOut = error { return nil }
            throw error
        }
    }
}
