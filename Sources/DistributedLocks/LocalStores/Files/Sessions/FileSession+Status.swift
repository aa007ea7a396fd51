// What a session of the file store does besides locking: it reads the status of a lock, signals changes to the readers
// of that status, and removes waiters or holders by force.
//
// A session is one open store in one process. Each lock has a file with its queue, and `attempt` runs a critical
// section on that file, or returns `.busy`. A mark is the summary of a queue entry: its session, the ID of its request
// (`owner`), and a fencing token if it is a holder's. The message `.review` makes a session read the file again.

extension FileSession {
    /// The holders and waiters with live sessions.
    ///
    /// If the name `isObserved`, the session's background thread watches the holders. It removes one that dies, which
    /// changes the file, and so signals the readers.
    func status(of name: LockName, isObserved: Bool) throws(LockError) -> Section<LockStatus> {
        var marks: [QueueMark<SessionTag>] = []
        let section = try attempt(name, creating: false) { queue, step throws(LockError) -> LockStatus in
            try pruneAll(&queue, &step)
            if isObserved || directory.group != nil { marks = try queue.marks(in: queue.allPositions).map(\.mark) }
            if isObserved {
                let holders = Set(marks.filter { $0.token != nil }.map(\.tag.session))
                registry.observe(Array(holders.subtracting([id, .none])), for: name)
            }
            return try queue.status(of: name) { $0.kept.map { max(remaining($0), .zero) } }
        }
        guard case .done(let status) = section, directory.group != nil else { return section }
        return .done(withUsers(status, marks))
    }

    /// Adds the Unix users that own the sessions' files. The user database may be slow, so this runs outside the
    /// critical section.
    private func withUsers(_ status: LockStatus, _ marks: [QueueMark<SessionTag>]) -> LockStatus {
        var (names, users) = ([UInt32: String](), [OwnerID?: String]())
        for mark in marks {
            guard let user = peers.user(of: mark.tag.session) else { continue }
            names[user] = names[user] ?? Self.userName(user)
            users[mark.owner] = names[user]
        }
        var status = status
        for index in status.holders.indices { status.holders[index].holder.user = users[status.holders[index].owner] }
        for index in status.waiters.indices { status.waiters[index].holder.user = users[status.waiters[index].owner] }
        return status
    }

    /// Adds a reader. The watches of the name and of its holders end when the last reader drops its signal.
    func addObserver(_ signal: ChangeSignal, for name: LockName) {
        changes.observers.add(signal, for: name)
        signal.onDrop { [weak changes, weak registry] in
            changes?.removeIfUnobserved(name) { registry?.observe([], for: name) }
        }
    }

    /// Raises the signals of the readers whose files have changed.
    func reportChanges() {
        for name in changes.takeChanged() {
            registry.observe([], for: name)
            changes.observers.raise(name)
        }
    }

    /// Removes a waiter. Its session finds it missing, and queues it again.
    func removeWaiter(_ claim: LockClaim) throws(LockError) -> Section<Void> {
        let section = try attempt(claim.name, creating: false) { queue, step throws(LockError) in
            let marks = try queue.removeAll(step.context, &step.news) { $0.owner == claim.owner && $0.token == nil }
            for mark in marks { deliver(.review, mark) }
        }
        wakeThread()
        return section
    }

    /// Takes the name away from the holders that match.
    ///
    /// The affected sessions get their message before the change, because this process may be killed right after the
    /// change, and no session watches for its death. They find the lock file busy until the change is done, and retry.
    func removeHolders(of name: LockName, meantBy condition: HolderCondition) throws(LockError) -> Section<[Holder]> {
        var users: [UInt32?] = []
        let section = try attempt(name, creating: false) { queue, step throws(LockError) -> [Holder] in
            try pruneAll(&queue, &step)
            try queue.walk(queue.allPositions) { _, mark in
                if mark.tag.session != id { deliver(.review, mark) }
                // The walk goes on past each holder, and so ends with the first waiter.
                return mark.token != nil
            }
            let removed = try queue.removeHolders(meantBy: condition, of: name, step.context, &step.news)
            if directory.group != nil { users = removed.map { peers.user(of: $0.tag.session) } }
            return removed.map(\.holder)
        }
        guard case .done(var holders) = section else { return section }
        for (index, user) in users.enumerated() { holders[index].user = user.map(Self.userName) }
        return .done(holders)
    }

    private static func userName(_ id: UInt32) -> String { SystemUser(id: id)?.name ?? "\(id)" }
}
