import DistributedLocks
import Foundation
import NetworkSupport
import Testing

@testable import KubernetesLocks

/// The rules of one Kubernetes Lease, without a server. A lock's holders and waiters are kept in an annotation of its
/// Lease. The API server expires nothing, so clients remove each other's entries, but never a holder before its own
/// deadline. `spec` mirrors the holder for other libraries such as client-go, whose holders are called foreign.
///
/// A free lock is first offered to the next waiter, which may be dead. That waiter has 3 s to accept with a write.
@Suite struct LeaseTests {
    private static let start = UnixTime(microseconds: 1_800_000_000_000_000)

    private let name: LockName
    /// The Lease as the server would store it.
    private var json: JSON

    init() throws {
        name = try LockName("job")
        json = LeaseObject.empty(name)
        json["metadata"]["uid"] = "u"
        json["metadata"]["resourceVersion"] = "7"
    }

    private func instant(_ seconds: Int) -> LeaseClock.Instant { .init(offset: .seconds(seconds)) }
    private func owner(_ number: UInt64) -> OwnerID { OwnerID(high: 1, low: number) }

    /// The Lease as a client receives it at `seconds`. The server's clock is ahead by `skew` seconds, and is trusted to
    /// within `margin` (`nil`: not at all). `last` is that client's previous view.
    private func view(
        at seconds: Int = 0,
        skew: Int = 0,
        margin: Duration? = .seconds(10),
        after last: LeaseView? = nil
    ) throws -> LeaseView {
        let now = instant(seconds)
        let server = ServerClock(date: Self.start + .seconds(seconds + skew), sent: now, received: now)
        return LeaseView(name, try LeaseObject(json), after: last, server: server, margin: margin, at: now)
    }

    /// Writes as a client does: drops expired entries, applies `body`, offers a free lock, and stores the next version.
    @discardableResult
    private mutating func write<Value>(
        by client: UInt64 = 1,
        at seconds: Int = 0,
        _ body: (inout Annotation, LockRecord.Write) throws -> Value
    ) throws -> Value {
        let (object, time) = (try LeaseObject(json), Self.start + .seconds(seconds))
        var next = try view(at: seconds).live(at: instant(seconds))
        next.lastWrite = .init(write: next.lastWrite.write + 1, time: time)
        let write = LockRecord.Write(
            client: client,
            stamp: next.lastWrite,
            token: object.nextToken(at: time),
            wallTime: time
        )
        let value = try body(&next, write)
        try next.record.promote(write)
        json = object.replaced(by: next, at: time)
        json["metadata"]["resourceVersion"] = "\(object.version + 1)"
        return value
    }

    private func claimant(_ number: UInt64, label: String? = nil) -> Claimant {
        let claim = LockClaim(name: name, mode: .exclusive, owner: owner(number))
        return Claimant(
            LockRequest(claim: claim, holder: Holder(host: "web", label: label), ttl: .seconds(30), waitLimit: .none),
            nonce: 0
        )
    }

    /// Client `number` asks for the lock, with a lease of 30 s. Asking again renews, accepts an offer, or is a waiter's
    /// heartbeat. `place` is the queue position to which a removed waiter returns.
    @discardableResult
    private mutating func ask(_ number: UInt64, at seconds: Int = 0, place: Int64 = 0) throws -> LockRecord.Answer {
        let claimant = claimant(number).queued(at: place)
        return try write(by: number, at: seconds) { try $0.ask(claimant, $1, store: "s") }
    }

    private var states: [String] {
        get throws { try view().annotation.record.entries.map { "\($0.owner.low) \($0.state)" } }
    }

    @Test mutating func `A waiter that misses its offer is skipped, and returns to its place`() throws {
        for number in 1...4 as ClosedRange<UInt64> { try ask(number) }
        let (first, place) = (owner(1), try #require(view().annotation.record[owner(2)]).place)
        try write { annotation, _ in annotation.record.remove(first) }
        // Only the watches of 2, which has the offer, and of 3, which removes an expired offer, get events.
        #expect(try [1, 2, 3, 4].map(LeaseObject(json).wakes) == [false, true, true, false])
        #expect(
            try [2, 3, 4].map { try view().nextCheck(for: [owner($0)], at: instant(0)) } == [
                instant(0), instant(3), nil,
            ]
        )
        try ask(3, at: 3)
        try ask(2, at: 4, place: place)
        #expect(try states == ["3 held", "2 waiting", "4 waiting"])
    }

    @Test mutating func `A waiter that has offered the lock to another checks again when the offer expires`() throws {
        for number in 1...4 as ClosedRange<UInt64> { try ask(number, at: number == 1 ? 0 : 35) }
        try ask(4, at: 40)
        #expect(try states == ["2 offered", "3 waiting", "4 waiting"])
        #expect(try view(at: 40).nextCheck(for: [owner(4)], at: instant(40)) == instant(43))
    }

    /// Back-to-back hand-overs would keep new waiters from getting their writes through.
    @Test mutating func `In a long queue the acceptance of an offer waits briefly for one arrival`() throws {
        for number in 1...6 as ClosedRange<UInt64> { try ask(number) }
        let first = owner(1)
        try write { annotation, _ in annotation.record.remove(first) }
        #expect(try view().nextCheck(for: [owner(2)], at: instant(0))?.offset == .milliseconds(30))
        try ask(1)
        #expect(try view().nextCheck(for: [owner(2)], at: instant(0)) == instant(0))
    }

    @Test mutating func `A write promotes one reader, and its acceptance the next`() throws {
        try ask(1)
        let (first, readers) = (owner(1), [2, 3].map { RecordEntry(owner($0), .shared, Holder()) })
        for reader in readers { try write { try $0.record.ask(reader, ttl: .seconds(9), $1) } }
        try write { annotation, _ in annotation.record.remove(first) }
        #expect(try states == ["2 offered", "3 waiting"])
        try write { try $0.record.ask(readers[0], ttl: .seconds(9), $1) }
        #expect(try states == ["2 held", "3 offered"])
    }

    /// Writes are compare-and-swap, so waiters could crowd out the renewal that is due at 10 s. `expected` has the
    /// seconds in which they do not write. A withdrawal is the write by which a waiter leaves.
    @Test(arguments: [(0, false, 10..<18), (0, true, 14..<18), (3, false, 8..<22), (5, true, 8..<25)])
    mutating func `Waiters pause for an overdue renewal, and longer if writes are slow`(
        latency: Int,
        isWithdrawal: Bool,
        expected: Range<Int>
    ) throws {
        try ask(1)
        let quiet = QuietPeriod(latency: .seconds(latency), isWithdrawal: isWithdrawal)
        #expect(try (0..<40).filter { try quiet.isOn(in: view(at: $0), at: instant($0)) } == Array(expected))
    }

    @Test mutating func `An expired offer is accepted with a new token`() throws {
        for number in 1...3 as ClosedRange<UInt64> { try ask(number) }
        let first = owner(1)
        try write { annotation, _ in annotation.record.remove(first) }
        var annotation = try view().annotation
        let later = Self.start + .seconds(60)
        let token = try LeaseObject(json).nextToken(at: later)
        let write = LockRecord.Write(client: 2, stamp: .init(write: 9, time: later), token: token, wallTime: later)
        #expect(try annotation.ask(claimant(2), write, store: "s") == .granted(token))
    }

    /// The client has never heard of that grant. The entry has expired, and a restored backup has brought it back.
    @Test(arguments: [(seconds: 30, keepsToken: true), (seconds: 31, keepsToken: false)])
    mutating func `A grant whose reply was lost keeps its token only until it expires`(seconds: Int, keepsToken: Bool)
        throws
    {
        let lostAnswer = try ask(1)
        try ask(2)
        var annotation = try view().annotation
        let later = Self.start + .seconds(seconds)
        let token = try LeaseObject(json).nextToken(at: later)
        let write = LockRecord.Write(client: 1, stamp: .init(write: 9, time: later), token: token, wallTime: later)
        let answer = try annotation.ask(claimant(1), write, store: "s")
        #expect(answer == (keepsToken ? lostAnswer : .granted(token)))
        #expect(annotation.record.entries.map(\.state) == [.held, .waiting])
    }

    @Test mutating func `A foreign holder without leaseDurationSeconds has expired`() throws {
        json["spec"] = ["holderIdentity": "gone"]
        try ask(1)
        #expect(try states == ["1 held"])
    }

    /// A client that has seen the Lease within the margin goes by its own clock, whatever the skew.
    @Test mutating func `The server's clock expires a holder only for a new client, and after the margin`() throws {
        let before = try view()
        try ask(1)
        func end(_ view: LeaseView) -> LeaseClock.Instant { view.expiry(of: view.annotation.record.entries[0]) }
        #expect(try end(view(at: 25)) == instant(40))
        #expect(try end(view(at: 25, margin: nil)) == instant(55))
        #expect(try end(view(at: 25, skew: 3_600, after: view())) == instant(30))
        #expect(try end(view(at: 5, skew: 3_600, after: before)) == instant(35))
        #expect(try end(view(at: 25, skew: -3_600)) == instant(55))
    }

    @Test mutating func `Fencing tokens rise after a clock step back, a Lease deletion and an etcd restore`() throws {
        let (empty, first) = (json, owner(1))
        var answers = [try ask(1)]
        try write { annotation, _ in annotation.record.remove(first) }
        answers.append(try ask(2, at: -3_600))
        for (version, seconds) in [("12", 0), ("2", 1), ("1800000000000000000", 1)] {
            json = empty
            json["metadata"]["resourceVersion"] = .string(version)
            answers.append(try ask(3, at: seconds))
        }
        let tokens = answers.compactMap { if case .granted(let token) = $0 { token } else { nil } }
        #expect(Set(tokens).count == 5 && tokens == tokens.sorted())
    }

    @Test mutating func `Each renewal changes the spec for client-go, and a waiter's heartbeat does not`() throws {
        var specs: [JSON] = []
        for (number, seconds) in [(1, 0), (1, 0), (2, 1), (1, 1)] as [(UInt64, Int)] {
            try ask(number, at: seconds)
            specs.append(json["spec"])
        }
        #expect(specs.map { $0["leaseDurationSeconds"].integer } == [30, 31, 31, 30] && specs[1] == specs[2])
        #expect(specs[3]["renewTime"] == "2027-01-15T08:00:01.000000Z")
    }

    @Test mutating func `A holder that another library has cleared is lost, but still blocks waiters`() throws {
        try ask(1)
        json["spec"]["holderIdentity"] = ""
        try ask(2)
        #expect(try states == ["1 ousted", "2 waiting"] && view().annotation.record.loss(of: owner(1)) == .removed)
    }

    @Test mutating func `A foreign holder expires by the server's time, never by its own`() throws {
        let spec: JSON = [
            "holderIdentity": "go", "leaseDurationSeconds": .integer(15), "renewTime": "1970-01-01T00:00:00.000000Z",
        ]
        json["spec"] = spec
        try ask(1, at: 100)
        #expect(json["spec"] == spec)
        json["metadata"]["managedFields"] = .array([
            ["manager": "go", "time": "2027-01-15T09:00:00+01:00", "fieldsV1": ["f:spec": [:]]]
        ])
        #expect(try [25, 26].map { try view(at: $0).status(at: instant($0)).holders.count } == [1, 0])
    }

    /// `most` claims fit with labels of `length` bytes. All waiters together write at most once a second.
    @Test(arguments: [(0, 256), (1_024, 42)])
    func `A full Lease refuses arrivals, and its waiters write once a second`(length: Int, most: Int) throws {
        var annotation = Annotation(name: name)
        let error = #expect(throws: LockError.self) {
            for number in 1...300 as ClosedRange<UInt64> {
                let write = LockRecord.Write(
                    client: number,
                    stamp: .init(write: .max, time: Self.start),
                    token: FencingToken(rawValue: 1),
                    wallTime: Self.start
                )
                _ = try annotation.ask(
                    claimant(number, label: String(repeating: " ", count: length)),
                    write,
                    store: "s"
                )
            }
        }
        #expect(error?.description.contains("is full") == true && annotation.record.entries.count == most)
        #expect(annotation.blocker.heartbeatInterval == .seconds(most - 1) && annotation.text.utf8.count < 200_000)
    }

    @Test func `The annotation keeps unknown fields, and a newer or damaged one is refused`() throws {
        let text = """
            dlock-record 1
            am9i 4 1000 9 =web_7_dlock-00000002
            claim \(owner(2)) p3 held a1 5 4 1000 30000 9 1 2 7 =web =a%20b future
            revoked \(owner(1))
            observer b2 2000
            note eA== 3000
            future 1
            """
        let annotation = try Annotation(parsing: text)
        #expect(annotation.text == text && annotation.record.entries.map(\.holder.description) == ["web (pid 7, a b)"])
        #expect(throws: LeaseProblem.newer) { try Annotation(parsing: "dlock-record 2") }
        #expect(throws: LeaseProblem.damaged) { try Annotation(parsing: text.replacing("held", with: "")) }
    }

    @Test func `A lock name is hashed unless it is a valid Lease name that does not look hashed`() throws {
        let hashed = try LockName("A").leaseName
        #expect(hashed == "a--d228cb694f1a8caf78912b704e4a6204")
        for text in [hashed, "a/b", "a..b", "-a", String(repeating: "a", count: 254), "ü"] {
            let name = try LockName(text).leaseName
            #expect(name != text && isDNSLabel(ArraySlice(name.utf8)))
        }
        #expect(try LockName("a-1.b").leaseName == "a-1.b")
    }
}
