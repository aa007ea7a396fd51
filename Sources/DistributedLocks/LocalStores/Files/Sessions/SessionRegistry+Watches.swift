// The sessions that are watched for their end, and the names and waiters to recheck.

import Synchronization

extension SessionRegistry {
    /// Sets the sessions that are watched for the waiter `owner`.
    ///
    /// - Returns: Whether the thread has to be woken: one of the sessions was not watched for its name before, and is
    ///   not armed.
    @discardableResult
    func watch(_ sessions: [SessionID], for owner: OwnerID) -> Bool {
        state.withLock { state in
            guard let entry = state.claims[owner], let wait = entry.wait, wait.watching != sessions else {
                return false
            }
            state.claims[owner]?.wait?.watching = sessions
            return state.watch(sessions, insteadOf: wait.watching, for: entry.claim.name)
        }
    }

    /// Sets the sessions that are watched for the readers of a status. Wake the thread afterwards.
    func observe(_ sessions: [SessionID], for name: LockName) {
        state.withLock { state in
            let former = exchange(&state.observed[name], with: sessions.isEmpty ? nil : sessions)
            _ = state.watch(sessions, insteadOf: former ?? [], for: name)
        }
    }

    /// The sessions that are watched because of `name`.
    func watched(for name: LockName) -> Set<SessionID> {
        state.withLock { state in Set(state.watchers.filter { $0.value[name] != nil }.keys) }
    }

    /// From now on the thread gets the end of `session` reported, and need not be woken when another name needs the
    /// watch.
    func arm(_ session: SessionID) {
        state.withLock { _ = $0.armed.insert(session) }
    }

    /// The thread no longer gets the end of `session` reported, and has to be woken for the next watch.
    func disarm(_ session: SessionID) {
        state.withLock { _ = $0.armed.remove(session) }
    }

    /// Whether an armed session no longer needs a watch.
    var hasUnneededWatches: Bool { state.withLock { $0.hasUnneededWatches } }

    /// Disarms those of `sessions` that need no watch.
    ///
    /// - Returns: The disarmed sessions.
    func disarmUnneeded(of sessions: some Sequence<SessionID>) -> [SessionID] {
        state.withLock { state in
            let unneeded = sessions.filter { state.watchers[$0] == nil }
            state.armed.subtract(unneeded)
            state.hasUnneededWatches = false
            return unneeded
        }
    }

    /// The sessions that have to be probed, since they are watched for one more name than at the last call.
    func takeNewlyWatched() -> Set<SessionID> {
        state.withLock { state in
            defer { state.newlyWatched = [] }
            return state.newlyWatched
        }
    }

    /// Has the thread read the files of all names for which `session` is watched.
    func suspect(_ session: SessionID) {
        state.withLock { state in state.dirty.formUnion(state.watchers[session].map { Array($0.keys) } ?? []) }
    }

    /// Has the thread read the files of `names`.
    func suspect(_ names: some Sequence<LockName>) {
        state.withLock { $0.dirty.formUnion(names) }
    }

    /// Has the thread check the place of the waiter `owner`.
    func suspect(place owner: OwnerID) {
        state.withLock { state in
            if state.claims[owner]?.wait != nil { state.moved.insert(owner) }
        }
    }

    /// The names whose files to read, and the waiters whose places to check. They are removed from the registry.
    func takeDirty() -> (names: Set<LockName>, owners: Set<OwnerID>) {
        state.withLock { state in
            defer { (state.dirty, state.moved) = ([], []) }
            return (state.dirty, state.moved)
        }
    }
}

extension SessionRegistry.State {
    fileprivate mutating func watch(_ sessions: [SessionID], insteadOf former: [SessionID], for name: LockName) -> Bool
    {
        var isNews = false
        for session in sessions {
            let count = watchers[session]?[name] ?? 0
            if count == 0, !armed.contains(session) {
                newlyWatched.insert(session)
                isNews = true
            }
            watchers[session, default: [:]][name] = count + 1
        }
        for session in former { unwatch(session, for: name) }
        return isNews
    }

    /// Removes one name for which `session` is watched.
    mutating func unwatch(_ session: SessionID, for name: LockName) {
        guard let count = watchers[session]?[name] else { return }
        watchers[session]?[name] = count > 1 ? count - 1 : nil
        guard watchers[session]?.isEmpty == true else { return }
        watchers[session] = nil
        hasUnneededWatches = true
    }
}
