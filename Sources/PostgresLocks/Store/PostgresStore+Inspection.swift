public import DistributedLocks
import Synchronization

// Reading locks: the status of one, a watch for its next change, the list of all, and notes.
//
// None of these installs the schema; without it, the store looks empty. The server announces only some changes, so a
// timer also raises the signal of each watch. A reader may thus be woken without a change.

extension PostgresStore {
    /// How often a reader that cares about leases is woken. The server does not announce that one has become shorter.
    private static let leaseCheckInterval = Duration.seconds(5)

    /// The holders and waiters of `name`, at most 10,000 of each; see `LockStore.status`.
    public func status(of name: LockName) async throws -> LockStatus {
        try await status(of: name, Request(.status, name))
    }

    /// The status of `name`, and a signal for its next change; see `LockStore.status(of:raising:)`.
    public func status(of name: LockName, raising signal: ChangeSignal) async throws -> LockStatus {
        observers.add(signal, for: name)
        let longest = signal.coversLeases ? Self.leaseCheckInterval : Request.watchTime
        // No message announces the installation of the schema, so without one the reader polls every second.
        let limit = clock.now.advanced(by: client.tables == nil ? .seconds(1) : longest)
        let status = try await watch(name)
        // No message announces an expiry, so the reader is also woken when the first lease ends.
        let expiries = status.holders.compactMap { $0.remaining.map(clock.now.advanced(by:)) }
        let end = expiries.reduce(limit, min)
        client.timers.schedule(at: end) { [weak signal] in signal?.raise() }
        poller.schedule(watchingUntil: end)
        return status
    }

    /// All names that are held or waited for, in byte order.
    public func list() async throws -> [LockStatus] {
        var all: [LockStatus] = []
        while true {
            let last = all.last?.name
            let page = try await client.ask(Request(.list, last)) { answer -> [LockStatus]? in
                guard case .list(let page) = answer else { return nil }
                // A page that does not advance is malformed, and would make this loop endless.
                return page.allSatisfy { status in last.map { $0 < status.name } ?? true } ? page : nil
            }
            guard !page.isEmpty else { return all.filter { !$0.isIdle } }
            all += page
        }
    }

    /// The note beside `name`, and the time of the server; see `LockStore.note`.
    public func note(of name: LockName) async throws -> LockNote {
        try await client.ask(Request(.note, name)) { if case .note(let note) = $0 { note } else { nil } }
    }

    /// Reads the status, and asks for a message at its next change. The request carries the holders that the last watch
    /// of a pool has shown (its sighting), so that the server can tell whether a restore has lost one.
    private func watch(_ name: LockName) async throws -> LockStatus {
        let sighting = client.watched.withLock { $0.sighting(of: name, at: clock.now) }
        // The server reports the tables' mark, which changes in a restore, only if the request has one. 0 will do.
        let request = Request(watch: name).seen(in: sighting?.tables ?? 0, behind: sighting?.holders)
        return try await status(of: name, request) { [client] answer in
            // A dropped schema has no mark. The sighting then stays for the acquire, which installs it again.
            guard case .status(let claims, let tables?) = answer else { return }
            client.watched.withLock { $0.record(LockStatus(name, claims), tables: tables, at: client.clock.now) }
        }
    }

    /// Sends a status or a watch. If the server postpones it because the batch's reply is full, it is repeated alone.
    private func status(of name: LockName, _ request: Request, inspect: Call.Inspector? = nil) async throws
        -> LockStatus
    {
        do {
            var answer = try await client.send(request.postponable(), inspect: inspect)
            if case .postponed = answer { answer = try await client.send(request, inspect: inspect) }
            guard case .status(let claims, _) = answer else { throw MalformedAnswer() }
            return LockStatus(name, claims)
        } catch {
            throw client.translate(error)
        }
    }
}
