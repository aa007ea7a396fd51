import Foundation
import Testing

@testable package import DistributedLocks
@testable import TestSupport

/// What `Tests/StoredData/scene.py` has left in a store, and what the `dlock` that wrote it showed.
package struct StoredScene: Sendable {
    /// The commits that have written the scene.
    package static let commits = ["8d17889", "1b66d32", "bfcbb10", "4bc79b9", "319bdd0"]

    /// The folder below `Tests/StoredData`, for example `8d17889/redis`.
    package let folder: String
    /// When it was written down.
    package let time: UnixTime

    package init(_ folder: String) throws {
        self.folder = folder
        time = UnixTime(microseconds: try #require(Int64(StoredData("\(folder)/time").lines[0][0])))
    }

    /// The highest token of each held lock. The holder of a resource shows the token of that resource's own lock.
    package func lastTokens() throws -> [String: UInt64] {
        var tokens: [String: UInt64] = [:]
        for status in try listed() {
            for holder in status.holders {
                let name = holder.resource.map { "\(status.name):pool:\($0)" } ?? status.name
                tokens[name] = max(tokens[name] ?? 0, try #require(holder.token))
            }
        }
        return tokens
    }

    /// Histories mark such runs since 0.5.0.
    private var hasReplacedRun: Bool { isWritten(since: "bfcbb10") }
    /// Labels mark a `dlock hold` since 0.6.0.
    private var hasHold: Bool { isWritten(since: "4bc79b9") }
    /// The marks of jobs have the end of their period since 0.6.0.
    private var hasPeriodEnds: Bool { isWritten(since: "4bc79b9") }

    private func isWritten(since commit: String) -> Bool {
        Self.commits.drop { $0 != commit }.contains { folder.hasPrefix($0) }
    }

    /// What `dlock list` showed.
    private func listed() throws -> [ListedStatus] { try decode("list.json") }

    private func history(of name: String) throws -> [ListedRecord] { try decode("history-\(name).json") }

    private func decode<Value: Decodable>(_ file: String) throws -> Value {
        try JSONDecoder().decode(Value.self, from: Data(StoredData.text("\(folder)/\(file)").utf8))
    }

    // MARK: While its holders and waiters count as alive

    /// `keepsTokens` is `false` if loading has changed the tokens, as in ZooKeeper.
    package func expectAlive(in service: LockService, keepsTokens: Bool = true) async throws {
        try await expectParticipants(in: service, keepsTokens: keepsTokens)
        if hasHold { try await expectHold(in: service) }
        try await expectHistories(in: service)
        try await expectLowerSequenceIsSuperseded(in: service)
        try await expectExclusion(in: service)
    }

    private func expectParticipants(in service: LockService, keepsTokens: Bool) async throws {
        let found = try await service.list()
        let expected = try listed()
        #expect(found.map(\.name.text) == expected.map(\.name))
        for (status, expected) in zip(found.map(ListedStatus.init), expected) {
            #expect(status.holders.map(\.withoutToken) == expected.holders.map(\.withoutToken))
            #expect(status.waiters == expected.waiters)
            if keepsTokens { #expect(status.holders.map(\.token) == expected.holders.map(\.token)) }
        }
        for waiter in found.flatMap(\.waiters) { #expect(waiter.holder.goesNext == (waiter.holder.label == "urgent")) }

        let release = try #require(found.first { $0.name.text == "release" })
        #expect(release.holders.map(\.holder.sequence) == [416])
        #expect(release.waiters.map(\.holder.sequence) == [417])

        let pool = try #require(found.first { $0.name.text == "gpu" })
        #expect(pool.holders.map(\.resource) == ["0", "1"])
        #expect(pool.waiters.map(\.wantedCount) == [2, 1, 1])
        #expect(pool.waiters.map(\.wantedResources) == [["0", "1"], ["1"], ["1"]])
    }

    private func expectHold(in service: LockService) async throws {
        let holder = try #require(try await service.status(of: "script").holders.first).holder
        #expect(holder.holdMark != nil)
        #expect(holder.label == "migration, step 2")
    }

    private func expectHistories(in service: LockService) async throws {
        for name in ["release", "gpu"] {
            #expect(try await service.history(of: name).map(ListedRecord.init) == history(of: name))
        }
        let records = try await service.history(of: "release")
        #expect(records.compactMap(\.holder.sequence) == Array(407...416))
        #expect(records.suffix(5).map(\.outcome) == [.ended(code: 3), .heldTooLong, .lost, .interrupted, .running])
        #expect(try await service.history(of: "gpu", resource: "1").map(\.holder.label) == ["tune"])
    }

    private func expectLowerSequenceIsSuperseded(in service: LockService) async throws {
        let lock = try service.lock("release")
        #expect(try await lock.highestSequence() == 416)
        let error = await #expect(throws: SupersededError.self) {
            _ = try await lock.acquire(sequence: 415, timeout: waitTimeout)
        }
        #expect(error?.supersededBy == 416)
    }

    private func expectExclusion(in service: LockService) async throws {
        for name in try listed().map(\.name) {
            #expect(try await service.lock(name).withLockIfAvailable { _ in name } == nil)
        }
        #expect(try await service.pool("gpu", of: 0...1).withResourceIfAvailable { gpu, _ in gpu } == nil)
    }

    /// Renews and releases what `dlock acquire` has printed, on a store whose leases expire.
    package func expectDetachedLeases(in service: LockService) async throws {
        let texts = try ["leases", "reservation"].flatMap { try StoredData("\(folder)/\($0)").lines.joined() }
        let leases = texts.compactMap { DetachedLease($0) }
        #expect(leases.count == 7 && leases.map(\.description) == texts)
        for lease in leases {
            try await service.renew(lease, ttl: lease.ttl * 3)
            #expect(try await service.remainingTime(of: lease) > lease.ttl * 2)
        }
        let boards = try service.pool("boards", of: ["a", "b"])
        #expect(try await boards.withResourceIfAvailable { board, _ in board } == nil)
        for lease in leases { try await service.release(lease) }
        #expect(try await boards.withResourcesIfAvailable(count: 2) { pair, _ in pair } == ["a", "b"])
    }

    // MARK: When they are dead

    /// Needs the leases and sessions of the scene to have ended.
    package func expectEnded(in service: LockService) async throws {
        for (name, last) in try lastTokens() { try await expectToken(of: name, above: last, in: service) }
        let pool = try service.pool("gpu", of: 0...1)
        #expect(try await pool.withResources(count: 2, timeout: waitTimeout) { pair, _ in pair } == [0, 1])
        try await expectLowerSequenceIsSuperseded(in: service)
        try await expectHistoryGoesOn(in: service)
        if hasReplacedRun { try await expectReplacedRunIsKept(in: service) }
        try await expectJobs(in: service)
        if hasPeriodEnds { try await expectEndOfPeriod(in: service) }
    }

    /// Needs only the waiters to be dead, so the store's clock can be set back.
    package func expectHigherTokensAfterForcedReleases(in service: LockService) async throws {
        for (name, last) in try lastTokens() {
            _ = try await service.forceRelease(name)
            try await expectToken(of: name, above: last, in: service)
        }
    }

    private func expectToken(of name: String, above last: UInt64, in service: LockService) async throws {
        let token = try await service.lock(name).withLock(timeout: waitTimeout) { $0.fencingToken }
        #expect(token.rawValue > last, "\(name)")
    }

    private func expectHistoryGoesOn(in service: LockService) async throws {
        // The second record begins a new page.
        for number: UInt64 in [417, 418] {
            try await service.lock("release").withLock(sequence: number, timeout: waitTimeout) { lease in
                try await service.record(lease) {}
            }
        }
        let records = try await service.history(of: "release")
        #expect(records.compactMap(\.holder.sequence) == Array(409...418))
        #expect(records.suffix(3).map(\.outcome) == [.interrupted, .ended(code: 0), .ended(code: 0)])
        #expect(try records.prefix(7).map(ListedRecord.init) == Array(history(of: "release")[2..<9]))
    }

    private func expectReplacedRunIsKept(in service: LockService) async throws {
        #expect(try await service.history(of: "preview").map(ListedRecord.init) == history(of: "preview"))
        // The third record rewrites the page that has the mark.
        try await service.lock("preview").withLock(timeout: waitTimeout) { lease in
            try await service.record(lease) {}
        }
        #expect(try await service.history(of: "preview").map(\.wasReplaced) == [true, false, false])
    }

    private func expectJobs(in service: LockService) async throws {
        let runs = Shared<[String]>([])
        for slot in ["2026-11", "2026-12"] {
            try await service.lock("invoices").once(in: slot) { _ in runs.withLock { $0.append(slot) } }
        }
        #expect(runs.withLock { $0 } == ["2026-12"])
        let last = try await service.lock("nightly").lastRun()
        #expect(last?.holder.label == "report" && last?.end?.code == 0)
    }

    private func expectEndOfPeriod(in service: LockService) async throws {
        let stored = try await service.store.note(of: LockName("nightly"))
        let note = try #require(OnceNote(stored.bytes))
        let end = try #require(note.periodEnd)
        let day: Int64 = 86_400_000_000
        #expect(note.run.slot == .period(UnixTime(microseconds: end.microseconds - day)))
    }
}

extension ListedStatus.Participant {
    fileprivate var withoutToken: Self {
        var participant = self
        participant.token = nil
        return participant
    }
}
