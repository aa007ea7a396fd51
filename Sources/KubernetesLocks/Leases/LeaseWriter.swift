import DistributedLocks
import NetworkSupport
import Synchronization

/// Changes Leases by compare-and-swap. The changes of one name share their writes. A release never passes a request.
final class LeaseWriter: Sendable {
    private struct Lane {
        var changes: [any PendingChange] = []
        /// Ends a pause.
        var hurry = Latch<Void>()
    }

    /// What the attempts since the last result have found.
    private struct Attempts {
        let start: LeaseClock.Instant
        var backoff: Backoff
        var conflicts = 0
        /// The cache is of use only with a higher version.
        var staleVersion: UInt64 = 0
        /// How many changes the write in flight has.
        var writing = 0
        /// Whether an earlier write may still arrive.
        var mustWrite = false
        var yieldingSince: LeaseClock.Instant?

        /// The pauses for several holders must not add up to a request timeout.
        mutating func mayYield(at now: LeaseClock.Instant) -> Bool {
            let since = yieldingSince ?? now
            yieldingSince = since
            return since.duration(to: now) < .milliseconds(3_500)
        }
    }

    private enum Outcome {
        /// So many changes are done, by a request that left after `sent`.
        case done(count: Int, sent: LeaseClock.Instant)
        case again
        case yielded
    }

    let cache: LeaseCache
    let sweeper: LeaseSweeper
    private let wallClock: WallClock
    private let lanes = Mutex<[LockName: Lane]>([:])

    private var api: APIClient { cache.api }

    init(_ cache: LeaseCache, wallClock: WallClock) {
        (self.cache, self.wallClock, sweeper) = (cache, wallClock, LeaseSweeper(cache))
    }

    func submit<Value>(_ name: LockName, _ purpose: ChangePurpose, _ body: @escaping LeaseChange<Value>.Body)
        -> LeaseChange<Value>
    {
        let change = LeaseChange(purpose, body)
        let isFirst = lanes.withLock { lanes in
            defer { lanes[name, default: Lane()].changes.append(change) }
            return lanes[name] == nil
        }
        if isFirst { api.platform.tasks.start { await self.work(name) } } else if purpose != .waiting { hurry(name) }
        return change
    }

    /// Ends the backoff of a name.
    func hurry(_ name: LockName) { lanes.withLock { $0[name]?.hurry }?.open(()) }

    /// After the client has closed, which fails all changes.
    func hurryAll() { for name in lanes.withLock({ Array($0.keys) }) { hurry(name) } }

    private func work(_ name: LockName) async {
        let (clock, random) = (api.clock, api.platform.random)
        var last: Attempts?
        while let (batch, hurry) = nextBatch(name) {
            var attempts = last.take() ?? Attempts(start: clock.now, backoff: Backoff(random: random))
            let isOffered = cache[name]?.annotation.record.holders.contains {
                $0.state == .offered && $0.client == cache.client
            }
            let isUrgent = isOffered == true || batch.contains { $0.purpose == .holding || $0.purpose == .release }
            let (start, priority) = (clock.now, isUrgent ? ConnectionPool.Priority.urgent : .normal)
            var next: LeaseClock.Instant?
            do {
                switch try await attempt(batch, name, priority, &attempts) {
                case .done(let count, let sent): for change in batch.prefix(count) { change.finish(.success(sent)) }
                case .yielded: next = clock.now.advanced(by: .seconds(1))
                case .again:
                    // Holders hardly back off, unless there are many of them.
                    let holders = cache[name]?.annotation.record.holders.count ?? 0
                    let factor = min(1 << min(attempts.conflicts, 10) - 1, isUrgent ? max(0, holders - 1) : .max)
                    let least = Duration.milliseconds(attempts.conflicts > 5 ? 300 : 0)
                    let pause = min(max(least, start.duration(to: clock.now) * factor), .seconds(2))
                    next = clock.now.advanced(by: random.jitter(upTo: pause))
                }
            } catch {
                let mayBeWritten = attempts.writing > 0 && (error as? LockError)?.isRefusal != true
                for (index, change) in batch.enumerated() {
                    change.retry(after: error, mayBeWritten: mayBeWritten && index < attempts.writing)
                }
                (attempts.mustWrite, attempts.staleVersion) = (attempts.mustWrite || mayBeWritten, .max)
                next = api.retryTime(after: error, since: attempts.start, priority, &attempts.backoff)
                if next == nil { for change in batch { change.finish(.failure(error)) } }
            }
            guard let next else { continue }
            last = attempts
            if clock.now < next { await hurry.wait(until: next, on: clock) }
        }
    }

    private func nextBatch(_ name: LockName) -> ([any PendingChange], Latch<Void>)? {
        lanes.withLock { lanes in
            let open = lanes[name]?.changes.filter { !$0.isDone } ?? []
            let lane = Lane(changes: open.filter { $0.purpose == .holding } + open.filter { $0.purpose != .holding })
            lanes[name] = lane.changes.isEmpty ? nil : lane
            return lane.changes.isEmpty ? nil : (lane.changes, lane.hurry)
        }
    }

    private func attempt(
        _ batch: [any PendingChange],
        _ name: LockName,
        _ priority: ConnectionPool.Priority,
        _ attempts: inout Attempts
    ) async throws -> Outcome {
        attempts.writing = 0
        let guess = cache.guess(name).flatMap { $0.object?.version ?? 0 > attempts.staleVersion ? $0 : nil }
        let read = APIRequest(verb: .get, path: cache.path(of: name), priority: priority)
        let view = if let guess { guess } else { try cache.take(await api.send(read), of: name) }
        let now = api.clock.now
        let (before, time) = (view.live(at: now), view.server.latest(at: now))
        let write = LockRecord.Write(
            client: cache.client,
            stamp: .init(write: before.lastWrite.write &+ 1, time: time),
            token: view.object?.nextToken(at: view.server.earliest(at: now)) ?? FencingToken(rawValue: 1),
            wallTime: wallClock.now
        )
        var (next, count) = (before, 0)
        for change in batch where next.record.lastToken == before.record.lastToken {
            if !change.isDone { change.apply(to: &next, write) }
            count += 1
        }
        try next.record.promote(write)
        guard let object = view.object else {
            guard next != before else { return .done(count: count, sent: now) }
            try await create(name, &attempts)
            return .again
        }
        // Only a write proves that the cache was right.
        attempts.staleVersion = .max
        let purposes = Set(batch.map(\.purpose))
        guard next != before || attempts.mustWrite || purposes.contains(.release) else {
            return guess == nil ? .done(count: count, sent: now) : .again
        }
        let isOfWaiters = purposes.isSubset(of: [.waiting, .release]) && next.record.holders == before.record.holders
        if isOfWaiters, view.yieldsToHolder(isWithdrawal: purposes.contains(.release), at: now),
            attempts.mayYield(at: now)
        {
            return .yielded
        }
        (next.lastWrite, attempts.writing) = (write.stamp, count)
        let body = object.replaced(by: next, at: time)
        let reply = try await api.send(APIRequest(verb: .update, path: read.path, body: body, priority: priority))
        guard reply.body != nil else {
            (attempts.conflicts, attempts.staleVersion) = (attempts.conflicts + 1, object.version)
            return .again
        }
        guard try cache.take(reply, of: name).annotation.lastWrite == write.stamp else {
            let reason = "the annotation \(Annotation.key) was not stored; allow it in the admission rules"
            throw LockError.storeFailed(store: api.label, reason: reason)
        }
        return .done(count: count, sent: now)
    }

    private func create(_ name: LockName, _ attempts: inout Attempts) async throws {
        let reply = try await api.send(
            APIRequest(verb: .create, path: api.cluster.leases, body: LeaseObject.empty(name))
        )
        guard reply.body != nil else { return attempts.conflicts += 1 }
        _ = try cache.take(reply, of: name)
        attempts.staleVersion = 0
        sweeper.leaseCreated()
    }
}

extension LockError {
    /// Whether the server has answered with 4xx, and so has changed nothing.
    fileprivate var isRefusal: Bool {
        if case .server(let code) = cause { code.hasPrefix("4") && code != "408" } else { false }
    }
}
