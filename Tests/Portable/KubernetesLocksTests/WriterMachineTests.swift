import DistributedLocks
import NetworkSupport
import Testing

@testable import KubernetesLocks

/// The steps that ``WriterMachine`` chooses to write one client's changes to a Kubernetes Lease by compare-and-swap,
/// without a server. Exclusion needs two rules beyond the version check. An answer without a write needs a read that
/// began after the call. And an update without a reply may still arrive, so nothing is answered from the version that
/// it names.
@Suite struct WriterMachineTests {
    private let owner = OwnerID(high: 1, low: 1)
    private var machine = WriterMachine(client: 1, store: "s", random: .system)
    private var now = LeaseClock.Instant(offset: .zero)
    private var lastID: UInt64 = 0

    private var moment: WriterMachine.Moment {
        WriterMachine.Moment(now: now, wallTime: UnixTime(microseconds: 0), latency: WriteLatency())
    }

    private func view(version: Int) throws -> LeaseView {
        let name = try LockName("job")
        var json = LeaseObject.empty(name)
        json["metadata"]["uid"] = "u"
        json["metadata"]["resourceVersion"] = "\(version)"
        let server = ServerClock(date: UnixTime(microseconds: 0), sent: now, received: now)
        return LeaseView(name, try LeaseObject(json), after: nil, server: server, margin: nil, at: now)
    }

    /// Queues a change with a timeout of 5 s. `writes` says whether it alters the Lease.
    private mutating func add(_ purpose: ChangePurpose, writes: Bool) {
        let change = LeaseChange<Void> { annotation, _, _ in
            if writes { annotation.unknown.append("changed") }
        }
        lastID += 1
        machine.add(PendingChange(change, id: lastID, purpose, timeout: .seconds(5), random: .system, at: now))
    }

    @discardableResult
    private mutating func begin(cached version: Int) throws -> String {
        word(for: machine.begin(cached: try view(version: version), isRecent: true, moment))
    }

    private mutating func read(version: Int) throws -> String {
        word(for: machine.received(try view(version: version), moment))
    }

    /// A step as text: "read", "begin" (start the next attempt), or "update" with the version that it replaces.
    private func word(for step: WriterMachine.Step) -> String {
        guard case .update(let body) = step else { return "\(step)" }
        return "update \(body["metadata"]["resourceVersion"].string ?? "")"
    }

    private mutating func pass(_ seconds: Int) {
        now = now.advanced(by: .seconds(seconds))
        machine.clockReached(now)
    }

    /// The outcomes of the changes that have ended since the last call. "unknown" is a failure that may be written.
    private mutating func ended() -> [String] {
        machine.takeEnded().map { _, end in
            guard case .failure = end.sent else { return "done" }
            return end.mayBeWritten ? "unknown" : "failed"
        }
    }

    @Test mutating func `An answer without a write needs a read that began after the call`() throws {
        add(.trying(owner), writes: false)
        #expect(try begin(cached: 7) == "read")
        add(.holding, writes: false)
        #expect(try read(version: 7) == "begin")
        #expect(ended() == ["done"])
        #expect(try begin(cached: 7) == "read")
    }

    @Test(arguments: [(7, "update 7"), (8, "begin")])
    mutating func `No change is answered from the base version of an unanswered update`(version: Int, step: String)
        throws
    {
        add(.holding, writes: true)
        #expect(try begin(cached: 7) == "update 7")
        var failure = APIFailure(.outage, .unreachable(store: "s", reason: "reset"))
        failure.mayTakeEffect = true
        _ = machine.failed(failure, at: now)
        machine.cancel(lastID)
        #expect(ended() == ["unknown"])

        add(.trying(owner), writes: false)
        #expect(try begin(cached: 7) == "read")
        #expect(try read(version: version) == step)
    }

    @Test mutating func `A release cancels the request of its owner, and writes even if nothing changes`() throws {
        add(.waiting(owner, until: nil), writes: true)
        add(.release(owner), writes: false)
        #expect(ended() == ["failed"])
        #expect(try begin(cached: 7) == "update 7")
    }

    @Test(arguments: [(7, "read"), (8, "update 8")])
    mutating func `After a conflict the Lease is reread unless the cache is newer`(version: Int, step: String) throws {
        add(.holding, writes: true)
        try begin(cached: 7)
        #expect(machine.conflicted(at: now) == .pause(until: now))
        #expect(try begin(cached: version) == step)
    }

    @Test mutating func `Only a wait limit ends a write in flight, and a conflict restarts a renewal's timeout`()
        throws
    {
        add(.trying(owner), writes: true)
        add(.waiting(owner, until: now.advanced(by: .seconds(5))), writes: true)
        add(.renewal(competesFor: .seconds(30)), writes: true)
        try begin(cached: 7)
        pass(6)
        #expect(ended() == ["unknown"])
        _ = machine.conflicted(at: now)
        pass(0)
        #expect(ended() == ["failed"])
        pass(5)
        #expect(ended() == ["failed"])
    }

    @Test mutating func `An update fails if the server has dropped its annotation`() throws {
        add(.trying(owner), writes: true)
        try begin(cached: 7)
        _ = machine.stored(try view(version: 8))
        #expect(ended() == ["failed"])
    }
}
