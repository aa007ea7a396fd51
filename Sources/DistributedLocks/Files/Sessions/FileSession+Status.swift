extension FileSession {
    /// The holders and waiters with live sessions.
    func status(of name: LockName) throws(LockError) -> Section<LockStatus> {
        let section = try attempt(name, creating: false) { queue, step throws(LockError) -> LockStatus in
            try pruneAll(&queue, &step)
            return try queue.status(of: name) { $0.kept.map { max(remaining($0), .zero) } }
        }
        guard case .former(let file) = section else { return section }
        let holders = file.holders.map { $0.participant(remaining: $0.tag.kept.map { max(remaining($0), .zero) }) }
        return .done(
            LockStatus(name: name, holders: holders, waiters: file.waiters.map { $0.participant(remaining: nil) })
        )
    }

    /// Takes the name away from the holders that match.
    ///
    /// The sessions concerned get a message before the change: this process may be killed between the change and the
    /// messages after it, and no session watches for its end. They find the file busy until the change is done, and
    /// look again.
    func removeHolders(of name: LockName, meantBy condition: HolderCondition) throws(LockError) -> Section<[Holder]> {
        try attempt(name, creating: false) { queue, step throws(LockError) in
            try pruneAll(&queue, &step)
            try queue.walk(queue.allPositions) { _, mark in
                if mark.tag.session != id { deliver(.review, mark) }
                // The holders, and the first waiter.
                return mark.token != nil
            }
            return try queue.removeHolders(meantBy: condition, of: name, step.context, &step.news).map(\.holder)
        }
    }
}
