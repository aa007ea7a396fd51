// Brings a session in line with lock files that other processes have changed.

extension FileSession {
    /// Reads the file of `name`: removes the dead entries that are watched because of the name, and brings the registry
    /// in line with the file.
    ///
    /// - Returns: `false` if another process is in a critical section of the file; then try again.
    func recheck(_ name: LockName) throws(LockError) -> Bool {
        let section = try attempt(name, creating: false) { queue, step throws(LockError) in
            try pruneWatched(&queue, &step)
            return try compare(queue: &queue, &step)
        }
        switch section {
        case .busy: return false
        case .absent: vanished(name)
        case .done(let comparison):
            for (owner, token) in comparison.granted { registry.grant(owner, token) }
            for owner in comparison.missing { registry.endWait(owner, .again) }
            // A claim of a live session that is missing from a file in its place was removed by force.
            for held in comparison.lost where held.file == comparison.file {
                registry.lose(held.claim.owner, held.token, .revoked)
            }
            lose(comparison.lost.filter { $0.file != comparison.file })
        }
        return true
    }

    /// Finds the place of the waiter `owner`, and has it watch its predecessor.
    ///
    /// - Returns: `false` if another process is in a critical section of the file; then try again.
    func recheck(place owner: OwnerID) throws(LockError) -> Bool {
        guard let name = registry.name(of: owner) else { return true }
        let section = try attempt(name, creating: false) { queue, step throws(LockError) -> Bool in
            guard let (position, mark) = try queue.locate(owner, registry.place(of: owner), step.context) else {
                return false
            }
            if let token = mark.token {
                registry.grant(owner, token)
            } else {
                try watch(owner, at: position, &queue, &step)
            }
            return true
        }
        switch section {
        case .busy: return false
        case .absent: vanished(name)
        case .done(true): break
        case .done(false):
            registry.endWait(owner, .again)
            // The other entries may have been lost, too.
            registry.suspect([name])
        }
        return true
    }

    private func pruneWatched(_ queue: inout FileQueue, _ step: inout QueueStep) throws(LockError) {
        let suspects = registry.watched(for: step.name)
        try queue.removeDead(step.context, &step.news) {
            $0.tag.kept != nil || suspects.contains($0.tag.session)
        } or: {
            $0.tag.session == id && $0.token == nil
        }
    }

    /// The difference between the registry and a file.
    private struct Comparison: Sendable {
        var granted: [(OwnerID, FencingToken)] = []
        var missing: [OwnerID] = []
        var lost: [HeldClaim] = []
        /// The file that was read.
        let file: FileIdentity
    }

    private func compare(queue: inout FileQueue, _ step: inout QueueStep) throws(LockError) -> Comparison {
        var tokens: [OwnerID: FencingToken] = [:]
        var waiters: [OwnerID: UInt64] = [:]
        try queue.walk(queue.allPositions) { position, mark in
            guard mark.tag.session == id else { return true }
            if let token = mark.token { tokens[mark.owner] = token } else { waiters[mark.owner] = position }
            return true
        }
        let claims = registry.claims(on: step.name)
        var comparison = Comparison(file: step.file)
        for owner in claims.waiting {
            if let token = tokens[owner] {
                comparison.granted.append((owner, token))
            } else if let position = waiters[owner] {
                registry.move(owner, to: queue.place(position))
                try watch(owner, at: position, &queue, &step)
            } else {
                comparison.missing.append(owner)
            }
        }
        comparison.lost = claims.held.filter { tokens[$0.claim.owner] != $0.token || $0.file != step.file }
        return comparison
    }

    /// The file of `name` has been removed.
    func vanished(_ name: LockName) {
        let claims = registry.claims(on: name)
        for owner in claims.waiting { registry.endWait(owner, .again) }
        lose(claims.held)
    }

    /// Ends claims whose file is no longer in its place.
    ///
    /// A session that takes a name from its holders sends them messages before it removes the idle file. So the reason
    /// of the loss is in messages that have arrived already.
    private func lose(_ claims: [HeldClaim]) {
        guard !claims.isEmpty else { return }
        var buffer = MessageBuffer()
        receiveMessages(&buffer)
        for held in claims { registry.lose(held.claim.owner, held.token, .removed) }
        // One of the messages may have been meant to wake the session's thread.
        wakeThread()
    }

    /// Checks that the file with the claims on `name` still exists.
    ///
    /// - Parameters:
    ///   - name: The name.
    ///   - file: The file that was watched; the one in the cache if `nil`.
    func checkPlace(of name: LockName, _ file: LockFile? = nil) {
        if let file = file ?? cache[name] { dissolve(file, of: name) }
        let found = identity(of: name)
        lose(registry.claims(on: name).held.filter { found != $0.file })
        if registry.isWaiting(for: name, outside: found) { registry.suspect([name]) }
    }

    /// Whether a claim that was granted after a long wait is in a file that other sessions no longer see. The kernel
    /// does not report that to waiters.
    func isStranded(_ held: HeldClaim) -> Bool {
        if isLost() { return true }
        guard identity(of: held.claim.name) != held.file else { return false }
        registry.lose(held.claim.owner, held.token, .removed)
        return true
    }

    private func identity(of name: LockName) -> FileIdentity? {
        (try? directory.locks.attributes(of: LockFileName.encode(name))).map(FileIdentity.init)
    }

    /// Has the waiters in a removed lock file queue in the new one. The first session that finds the file removed does
    /// this.
    func dissolve(_ file: LockFile, of name: LockName) {
        guard file.isRemoved else { return }
        // No new file gets its number while this one is open.
        lose(registry.claims(on: name).held.filter { $0.file == file.identity })
        _ = try? attempt(file, checksPlace: false) { queue, step throws(LockError) in
            for entry in try queue.waiters() where entry.tag.session != id { deliver(.review, entry.mark) }
            try queue.removeAll(step.context, &step.news) { _ in true }
        }
    }
}
