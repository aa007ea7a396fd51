import DistributedLocks

/// One `status`, `history` or `connect` request of `dlock serve`, which a client in another language has sent. None
/// holds a lock, so its only event is the final one, `ended`.
struct ServedQuery {
    let id: Int64
    let session: ServeSession

    private var service: LockService { session.service }

    /// Answers with the holders and waiters of a lock, and with the last run and failure of a job under it.
    func status(of name: LockName) async throws -> ServeEvent {
        // Not on the store's event loop, which has to renew the leases meanwhile.
        let json = try await session.statuses.value(of: name, on: nil) { .encoded(try await readStatus(of: name).line) }
        return .answered(id: id, JSONValue.Member(name: "status", value: json))
    }

    private func readStatus(of name: LockName) async throws -> JSONValue {
        async let runRead = readLastRun(of: name)
        // The history has another name, which the user of a plain lock need not be able to use.
        async let failureRead = try? service.lock(name).lastFailure()
        let status = try await service.status(of: name)
        let (lastRun, failure) = await (runRead, failureRead)
        if case .failure(let error) = lastRun { session.warn("the last run of \"\(name)\" cannot be read: \(error)") }
        let json = JSONValue(status, now: WallClock.system.now, lastRun: try? lastRun.get(), lastFailure: failure)
        return json.withTokensAsStrings
    }

    /// Answers with the last attempts of a job, and the recorded holds of a lock.
    func history(of name: LockName) async throws -> ServeEvent {
        let json = JSONValue.array(try await service.history(of: name).map { JSONValue($0) })
        return .answered(id: id, JSONValue.Member(name: "history", value: json.withTokensAsStrings))
    }

    /// Waits until the store is connected. A store without a server succeeds at once.
    func connect(timeout: Duration?) async throws -> ServeEvent {
        let limit = timeout.map { service.waitLimit(timeout: $0) } ?? service.outages.requestLimit
        try await service.outages.awaitConnection(for: LockName(OutagePolicy.anyName), limit)
        // The credentials have worked, so a later denial is retried.
        service.recordAcceptedLogin()
        return .ended(id: id, nil)
    }

    /// Returns an error as a value, for a warning: a last run that cannot be read must not hide the holders.
    private func readLastRun(of name: LockName) async -> Result<OnceRun?, any Error> {
        do {
            return .success(try await service.lock(name).lastRun())
        } catch LockError.unsupported {
            return .success(nil)
        } catch {
            return .failure(error)
        }
    }
}

extension JSONValue {
    /// Tokens and sequence numbers have 64 bits, and a number in JavaScript has 53.
    fileprivate var withTokensAsStrings: JSONValue {
        switch self {
        case .unsigned(let number): .string("\(number)")
        case .array(let values): .array(values.map(\.withTokensAsStrings))
        case .object(let members): .object(members.map { Member(name: $0.name, value: $0.value.withTokensAsStrings) })
        default: self
        }
    }
}
