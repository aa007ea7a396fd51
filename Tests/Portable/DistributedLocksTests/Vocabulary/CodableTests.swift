import DistributedLocks
import Foundation
import Testing

/// The `Codable` forms of fencing tokens, detached leases (leases without a process) and lock statuses. Encodings and
/// keys must stay stable, and decoding must refuse values that no store can produce.
@Suite struct CodableTests {
    private func json(_ value: some Encodable) throws -> String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        return String(decoding: try encoder.encode(value), as: UTF8.self)
    }

    private func read<Value: Decodable>(_ text: String, as type: Value.Type = Value.self) throws -> Value {
        try JSONDecoder().decode(type, from: Data(text.utf8))
    }

    @Test func `A token is encoded as a number, and a detached lease as its text`() throws {
        #expect(try json(FencingToken(rawValue: .max)) == "18446744073709551615")
        #expect(try read("7") == FencingToken(rawValue: 7))
        let text = "lease1:00000000000000010000000000000001:7:1000:p4:a%20b"
        let lease: DetachedLease = try read("\"\(text)\"")
        #expect(try lease == DetachedLease(text) && json(lease) == "\"\(text)\"")
        #expect(throws: DecodingError.self) { try read("\"deploy\"", as: DetachedLease.self) }
    }

    @Test func `An encoded status keeps every value, under stable keys`() throws {
        let times = [1, 2].map { UnixTime(microseconds: $0) }
        var holder = LockStatus.Participant(
            holder: Holder(host: "web", processID: 3, label: "l", waitingSince: times[0], heldSince: times[1]),
            mode: .permit(of: 4),
            owner: OwnerID(high: 0, low: 1),
            token: FencingToken(rawValue: 9),
            remaining: .nanoseconds(1_500)
        )
        holder.resource = "r"
        let waiters = [LockMode.shared, .exclusive].map { LockStatus.Participant(holder: Holder(), mode: $0) }
        var status = LockStatus(name: try LockName(bytes: [97, 255]), holders: [holder], waiters: waiters)
        status.server = "db1"
        let text = """
            {"holders":[{"heldSince":2,"host":"web","label":"l","mode":"permit",\
            "owner":"00000000000000000000000000000001","permits":4,"processID":3,"remainingNanoseconds":1500,\
            "resource":"r","token":9,"waitingSince":1}],"name":"a\u{FFFD}","nameBytes":[97,255],"server":"db1",\
            "waiters":[{"mode":"shared"},{"mode":"exclusive"}]}
            """
        #expect(try json(status) == text)
        #expect(try read(text) == status)
    }

    @Test(arguments: [
        ("", #""mode":"shared""#), ("a", #""mode":"other""#), ("a", #""mode":"permit""#),
        ("a", #""mode":"permit","permits":0"#), ("a", #""mode":"shared","owner":"x""#),
    ])
    func `A status that no store can have is an error`(_ name: String, _ holder: String) {
        #expect(throws: DecodingError.self) {
            try read(#"{"name":"\#(name)","holders":[{\#(holder)}],"waiters":[]}"#, as: LockStatus.self)
        }
    }
}
