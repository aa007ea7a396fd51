/// A further note of a lock, under the name `NAME:dlock-WORD`. The lock's own note belongs to jobs that run once.
///
/// An update locks that name for a moment. The store checks the claim with the write, so an update is atomic, even if
/// its client is paused or has lost `NAME`.
struct SideNote: Sendable {
    /// From the last update.
    private static let lifetime = Duration.seconds(2 * 366 * 86_400)
    /// A writer that holds the name for longer is dead or paused, and is removed.
    private static let writerTimeout = Duration.seconds(2)

    private let service: LockService
    private let name: LockName

    private var store: any LockStore { service.store }

    init(_ word: String, of lock: LockName, _ service: LockService) throws(LockError) {
        guard service.capabilities.keepsNotes else {
            throw .unsupported(store: service.store.label, feature: "sequences and histories, which need notes")
        }
        guard let name = try? LockName(bytes: lock.bytes + ":dlock-\(word)".utf8) else {
            throw .invalid("the name \"\(excerpt(lock.text))\" is too long for a sequence or a history; shorten it")
        }
        (self.service, self.name) = (service, name)
    }

    func read() async throws -> [UInt8] { try await store.peekNote(of: name) }

    /// Replaces the note, unless `change` returns `nil`. Retries during an outage, so `change` may see its own result.
    func update(_ change: (LockNote) async throws -> [UInt8]?) async throws {
        let limit = service.outages.requestLimit
        while try await !service.outages.retrying(name, limit, { _ in try await attempt(change) }) {
            guard let deadline = limit.deadline, deadline <= service.clock.now else { continue }
            throw LockError.storeFailed(store: store.label, reason: "other clients keep \"\(name)\" locked; retry")
        }
    }

    private func attempt(_ change: (LockNote) async throws -> [UInt8]?) async throws -> Bool {
        guard let lease = try await lock() else { return false }
        do {
            var isDone = true
            if let bytes = try await change(store.note(of: name)) {
                isDone = try await store.writeNote(bytes, under: lease.record.claim, keptFor: Self.lifetime)
            }
            await lease.release()
            return isDone
        } catch {
            await lease.release()
            throw error
        }
    }

    private func lock() async throws -> Lease? {
        if let lease = try await lock(timeout: .zero) { return lease }
        let writer = try await store.status(of: name).holders.first { $0.holder.label == LockStatus.noteLabel }
        if let lease = try await lock(timeout: Self.writerTimeout) { return lease }
        guard let owner = writer?.owner, store.capabilities.forcesRelease else { return nil }
        do {
            _ = try await store.forceRelease(name, from: .owner(owner))
        } catch LockError.busy {
            // Another writer has followed.
        }
        return try await lock(timeout: .zero)
    }

    private func lock(timeout: Duration) async throws -> Lease? {
        let lock = service.lock(name, options: service.briefOptions(label: LockStatus.noteLabel))
        let owner = OwnerID(from: service.configuration.random)
        do {
            return try await service.acquirePart(lock, as: owner, service.waitLimit(timeout: timeout))
        } catch let error as LockError where error.isConflict {
            return nil
        }
    }
}
