import Synchronization

/// Lets the tasks of one service share their writes to a note. A write locks the note, so many writers would otherwise
/// wait for each other in the store.
///
/// The callers take turns, and each writes all changes that are pending. If it is cancelled, the next caller writes the
/// changes of the others again.
final class WriteBatcher<Change: Sendable>: Sendable {
    private struct Request {
        let change: Change
        let outcome = Latch<Result<Void, any Error>>()
    }

    private struct Lane {
        /// The requests whose callers still wait.
        var requests: [Request] = []
        /// Opens when the write in progress ends.
        var write: Latch<Void>?
    }

    private enum Turn {
        case wait(Latch<Void>)
        case write([Request])
    }

    private let lanes = Mutex<[LockName: Lane]>([:])

    /// Returns when `change` has been written, by this caller's `write` or by that of another caller for `name`.
    func submit(_ change: Change, to name: LockName, write: ([Change]) async throws -> Void) async throws {
        let request = Request(change: change)
        update(name) { $0.requests.append(request) }
        defer { update(name) { $0.requests.removeAll { $0.outcome === request.outcome } } }
        while true {
            if let outcome = request.outcome.current { return try outcome.get() }
            switch takeTurn(name) {
            case .wait(let end): try await end.value()
            case .write(let batch):
                defer { update(name) { $0.write.take() }?.open(()) }
                try await perform(batch, write)
            }
        }
    }

    private func takeTurn(_ name: LockName) -> Turn {
        update(name) { lane in
            if let end = lane.write { return .wait(end) }
            lane.write = Latch()
            return .write(lane.requests.filter { $0.outcome.current == nil })
        }
    }

    private func perform(_ batch: [Request], _ write: ([Change]) async throws -> Void) async throws {
        guard !batch.isEmpty else { return }
        let outcome: Result<Void, any Error>
        do {
            try await write(batch.map(\.change))
            outcome = .success(())
        } catch {
            if Task.isCancelled { throw error }
            outcome = .failure(error)
        }
        for request in batch { request.outcome.open(outcome) }
    }

    private func update<Value: Sendable>(_ name: LockName, _ body: (inout Lane) -> Value) -> Value {
        lanes.withLock { lanes in
            var lane = lanes.removeValue(forKey: name) ?? Lane()
            let value = body(&lane)
            if !lane.requests.isEmpty || lane.write != nil { lanes[name] = lane }
            return value
        }
    }
}
