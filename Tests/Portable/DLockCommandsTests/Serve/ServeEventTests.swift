import DistributedLocks
import Testing

@testable import DLockCommands

extension ServeEvent {
    var line: String {
        var bytes: [UInt8] = []
        write(to: &bytes)
        return String(decoding: bytes, as: UTF8.self)
    }
}

/// The events of `dlock serve` as lines of JSON. Clients in other languages parse exactly these.
struct ServeEventTests {
    private static let loss = ServeFailure(loss: .revoked, message: "\"a\"\n\u{1B}é")
    private static let explanation = #""reason":"revoked","message":"\"a\"\n\u001bé""#

    @Test(arguments: [
        (ServeEvent.waiting(id: 0, .milliseconds(24_500)), #"{"event":"waiting","id":0,"seconds":24.5}"#),
        (
            .renewed(id: 1 << 53, ServeEvent.Deadline(seconds: -0.125, reason: .heldTooLong)),
            #"{"event":"renewed","id":9007199254740992,"deadline":-0.125,"reason":"held_too_long"}"#
        ),
        (.lost(id: 2, loss), #"{"event":"lost","id":2,\#(explanation)}"#),
        (.released(id: 3), #"{"event":"released","id":3}"#),
        (.ended(id: 4, nil), #"{"event":"ended","id":4}"#),
        (
            .ended(id: 5, loss, isPending: true),
            #"{"event":"ended","id":5,"error":"lost",\#(explanation),"pending":true}"#
        ),
        (.answered(id: 6, JSONValue.Member(name: "status", value: .null)), #"{"event":"ended","id":6,"status":null}"#),
        (.error(loss), #"{"event":"error","error":"lost",\#(explanation)}"#),
        (.warning("a \"b\""), #"{"event":"warning","message":"a \"b\""}"#),
    ])
    func `An event is one line`(event: ServeEvent, json: String) {
        #expect(event.line == json + "\n")
    }

    @Test func `A grant has its tokens as strings, and only the fields that apply`() async throws {
        let scene = ServeScene(tokenOffset: 1 << 63)
        let leases = try await scene.rival.lock(all: ["a", "b"]).acquire()
        let (first, second) = (leases.leases[0].storeToken.rawValue, leases.leases[1].storeToken.rawValue)
        var grant = ServeEvent.Grant(of: leases.leases, resources: ["0", "\""])
        grant.periodStart = "x"
        grant.periodEnd = "y"
        let tokens =
            #""tokens":["\#(first + 1 << 63)","\#(second + 1 << 63)"],"guard_tokens":["\#(first)","\#(second)"]"#
        let rest = #""resources":["0","\""],"period_start":"x","period_end":"y","deadline":8,"reason":"expired""#
        let deadline = ServeEvent.Deadline(seconds: 8, reason: .expired)
        #expect(ServeEvent.held(id: 1, grant, deadline).line == #"{"event":"held","id":1,\#(tokens),\#(rest)}\#n"#)
        let plain = ServeEvent.held(id: 1, ServeEvent.Grant(of: leases.leases), nil)
        #expect(plain.line == #"{"event":"held","id":1,\#(tokens)}\#n"#)
        await leases.release()
    }
}
