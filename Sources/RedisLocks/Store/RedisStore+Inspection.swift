public import DistributedLocks
import Logging
import NetworkSupport
import Synchronization

extension RedisStore {
    /// The holders and waiters of `name`, also if the holder is another program; see `LockStore.status`.
    ///
    /// If another program keeps a sorted set under the name, the lock cannot be acquired, but its status shows no
    /// holder: several holders are a sorted set too. A key prefix avoids this.
    public func status(of name: LockName) async throws -> LockStatus {
        try await translatingErrors(in: slot(of: name)) { try await status(of: name, keys(of: name)) }
    }

    /// The same, and a signal for the next change; see `LockStore.status(of:raising:)`. The server reports it by
    /// client-side caching.
    public func status(of name: LockName, raising signal: ChangeSignal) async throws -> LockStatus {
        try await translatingErrors(in: slot(of: name)) {
            let keys = try keys(of: name)
            let early = [keys.lock, keys.companion(.clients)].map { (key: $0, signal: ChangeSignal()) }
            for (key, signal) in early { observers.add(signal, for: key) }
            defer { for (key, signal) in early { observers.remove(signal, for: key) } }
            let isWatched = watch.tracks.load(ordering: .relaxed)
            let status = try await status(of: name, keys, isWatching: isWatched)
            // Each renewal of one of several holders changes the lock. Their hash changes when one comes or goes.
            let isShared = isWatched && status.holders.first.map { $0.mode != .exclusive } == true
            let watched = early[isShared && !signal.coversLeases ? 1 : 0]
            observers.add(signal, for: watched.key)
            if watched.signal.isRaised { signal.raise() }
            if isShared, let expiry = status.holders.compactMap(\.remaining).min() {
                let pause = min(expiry + .milliseconds(1), .seconds(60))
                timers.schedule(at: clock.now.advanced(by: pause)) { [weak signal] in signal?.raise() }
            }
            if !isWatched {
                // With the first connection it becomes known whether the server reports changes: then the reader reads
                // again.
                let pause = watch.tracks.load(ordering: .relaxed) ? .zero : Self.readInterval
                timers.schedule(at: clock.now.advanced(by: pause)) { [weak signal] in signal?.raise() }
            }
            return status
        }
    }

    /// How often a status is read again from a server that does not report changes.
    private static let readInterval = Duration.seconds(1)

    /// The names that are held or waited for by clients of this library, and with a key prefix all others below it too.
    /// Scans the whole key space of each primary in small steps (SCAN).
    ///
    /// It logs and omits unreadable names, and those of a half-moved slot. In a cluster it fails if a primary does not
    /// answer. Only listing is limited to these names: a status and a forced release work on any name.
    public func list() async throws -> [LockStatus] {
        try await translatingErrors(in: nil) {
            var found: [LockStatus] = []
            let prefixLength = configuration.keyPrefix.utf8.count
            let names = try await scan().sorted().compactMap { try? LockName(bytes: $0.bytes.dropFirst(prefixLength)) }
            for batch in names.batches(of: namesAtATime) { found += try await status(of: batch) }
            return found
        }
    }

    /// Renewals wait behind these requests, and each carries the script to a server that does not know it.
    private var namesAtATime: Int { min(250, max(1, configuration.limits.outstandingRequests / 2)) }

    private static let primariesAtATime = 8
    /// Holders are ordered by expiry, so a renewal between two requests can hide one. Every pool fits into one.
    /// With more holders of one name, a status can omit or repeat some, and `dlock check` can report a detached lease
    /// as ended although it is held. Exclusion and renewals are not affected.
    private static let holdersPerRequest = 5_000
    private static let waitersPerRequest = 500
    private static let maximumParticipants = 10_000

    /// Asks for several names at the same time.
    private func status(of names: [LockName]) async throws -> [LockStatus] {
        try await withThrowingTaskGroup(of: LockStatus?.self) { group in
            for name in names {
                guard let keys = try? keys(of: name) else { continue }
                group.addTask { try await self.statusIfReadable(of: name, keys) }
            }
            var found: [LockStatus] = []
            for try await case let status? in group where !status.isIdle { found.append(status) }
            return found.sorted { $0.name < $1.name }
        }
    }

    /// A name hides no others if this user may not read it, another program uses it, or its slot is half moved.
    private func statusIfReadable(of name: LockName, _ keys: LockKeys) async throws -> LockStatus? {
        do {
            return try await status(of: name, keys)
        } catch let error as RESPError where error.code == "TRYAGAIN" || !error.isTransient && !error.isReadOnly {
            logger.warning("Cannot read a lock", metadata: ["lock.name": "\(name)", "error": "\(error)"])
            return nil
        }
    }

    private func status(of name: LockName, _ keys: LockKeys, isWatching: Bool = false) async throws -> LockStatus {
        var status = LockStatus(name: name)
        var (holders, waiters) = (0..<Self.holdersPerRequest, 0..<Self.waitersPerRequest)
        while true {
            let request = StatusRequest(keys: keys, holders: holders, waiters: waiters, isWatching: isWatching)
            let reply = try await calls.run(request)
            let answer = reply.value
            if configuration.topology != .server { status.server = reply.connection.server?.description }
            // A lock of one holder has no second page.
            if holders.lowerBound == 0 || answer.holders.first?.mode != .exclusive { status.holders += answer.holders }
            status.waiters += answer.waiters
            let hasMore = [(answer.holderPlaces, holders), (answer.waiterPlaces, waiters)].contains { found, places in
                found >= places.count && places.upperBound < Self.maximumParticipants
            }
            guard hasMore else { return status }
            holders = holders.upperBound..<holders.upperBound + holders.count
            waiters = waiters.upperBound..<waiters.upperBound + waiters.count
        }
    }

    /// The keys that are locks which may be in use.
    private func scan() async throws -> Set<KeyBytes> {
        let slots = try await calls.router.slotsOfAllServers(until: calls.standardDeadline)
        var locks: Set<KeyBytes> = []
        for batch in slots.batches(of: Self.primariesAtATime) {
            locks.formUnion(try await scan(primariesOf: batch))
        }
        return locks
    }

    private func scan(primariesOf slots: [Int]) async throws -> Set<KeyBytes> {
        try await withThrowingTaskGroup(of: Set<KeyBytes>.self) { group in
            for slot in slots {
                let search = LockSearch(calls: calls, slot: slot)
                group.addTask { try await self.translatingErrors(in: slot) { try await search.locks() } }
            }
            var locks: Set<KeyBytes> = []
            for try await found in group { locks.formUnion(found) }
            return locks
        }
    }
}
