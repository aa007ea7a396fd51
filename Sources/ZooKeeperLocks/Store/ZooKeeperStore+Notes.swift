public import DistributedLocks
import NetworkSupport

extension ZooKeeperStore {
    /// The note beside `name`, and the time of the ensemble's leader; see `LockStore.note`.
    ///
    /// Writes to the node that all notes are below. The reply has the time, and the note that is read after it on the
    /// same connection is the latest one, also from a server that lags behind the leader.
    public func note(of name: LockName) async throws -> LockNote {
        let path = try paths.notePath(of: name)
        return try await untilAnswered { deadline in
            let requests = [Operation.setData(path: LockPaths.notes, data: []), .getData(path: path)]
            let answers = try await client.send(requests, until: deadline).map { outcome in
                try outcome.get().result
            }
            switch (answers[0], answers[1]) {
            case (.failure(.noNode), _):
                try await makeNotes(until: deadline)
                return nil
            case (.failure(let error), _): throw error
            case (.success(.stat(let stat)), .success(.data(let bytes, _))): return note(bytes, at: stat)
            case (.success(.stat(let stat)), .failure(.noNode)): return note([], at: stat)
            case (_, .failure(let error)): throw error
            default: throw LockError.storeFailed(store: label, reason: "it has not read a note")
            }
        }
    }

    private func note(_ bytes: [UInt8], at stat: Stat) -> LockNote {
        LockNote(bytes: bytes, storeTime: UnixTime(microseconds: stat.mtime &* 1_000))
    }

    /// Replaces the note beside the name of a claim that is held; see `LockStore.writeNote`.
    ///
    /// One transaction checks the holder's node and writes. The note is kept forever.
    public func writeNote(_ bytes: [UInt8], under claim: LockClaim, keptFor time: Duration) async throws -> Bool {
        try LockNote.check(bytes)
        let path = try paths.notePath(of: claim.name)
        guard claim.mode == .exclusive, let node = claims.holding(of: claim.owner)?.nodes.paths[0] else { return false }
        var exists = true
        return try await untilAnswered { deadline in
            let step: MultiOperation =
                exists
                ? .setData(path: path, data: bytes)
                : .create(path: path, data: bytes, access: access, mode: .persistent)
            let reply = try await client.send(.multi([.check(path: node), step]), until: deadline)
            guard case .results(let results) = reply, results.count == 2 else {
                throw LockError.storeFailed(store: label, reason: "it has not answered every step of a transaction")
            }
            switch results[0] {
            case .failed(.noNode):
                claims.lost(path: node, .removed)
                return false
            // A step that was not to blame has no error of its own.
            case .failed(let error) where error != .ok: throw error
            default: break
            }
            switch results[1] {
            case .failed(.noNode) where exists: exists = false
            case .failed(.noNode): try await makeNotes(until: deadline)
            case .failed(.nodeExists): exists = true
            case .failed(let error): throw error
            default: return true
            }
            return nil
        }
    }

    /// Makes the node that all notes are below.
    private func makeNotes(until deadline: LeaseClock.Instant) async throws {
        if lacksAccess {
            try await readAccess { operations in
                guard clock.now < deadline else { throw RequestFailure.overdue }
                return try await client.send(operations, until: deadline, isAbsolute: true)
            }
        }
        let creation = Operation.create(path: LockPaths.notes, access: access, mode: .persistent)
        do {
            _ = try await client.send(creation, until: deadline)
        } catch let error as ServerError where error == .noNode {
            try await client.makeChroot(access: access, until: deadline)
        } catch let error as ServerError where error == .nodeExists {}
    }

    /// Repeats steps that do no harm when they are repeated, until one has a result.
    ///
    /// - Parameter step: Gets the instant at which to give up; returns `nil` to be called again.
    /// - Returns: The result of the last step.
    /// - Throws: What `step` throws, translated for users, but for lost replies before that instant.
    func untilAnswered<Result>(
        _ step: (LeaseClock.Instant) async throws -> Result?
    ) async throws -> Result {
        try claims.checkOpen()
        let deadline = requestDeadline
        while true {
            do {
                if let result = try await step(deadline) { return result }
            } catch RequestFailure.unanswered where clock.now < deadline {
                continue
            } catch {
                throw translate(error)
            }
        }
    }
}

extension ZooKeeperStore {
    /// The note beside `name`, as the server knows it, which may lag behind the leader for a moment.
    package func noteBytes(of name: LockName) async throws -> [UInt8] {
        let path = try paths.notePath(of: name)
        return try await untilAnswered { deadline in
            switch try await client.send([.getData(path: path)], until: deadline).first?.get().result {
            case .success(.data(let bytes, _)): bytes
            case .failure(.noNode): []
            case .failure(let error): throw error
            default: throw LockError.storeFailed(store: label, reason: "it has not read a note")
            }
        }
    }
}
