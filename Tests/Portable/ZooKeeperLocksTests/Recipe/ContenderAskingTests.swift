import DistributedLocks
import Testing

@testable import ZooKeeperLocks

/// Try-locks on ZooKeeper: claims that do not wait, whose nodes are marked as "asking". The first node in the queue may
/// be another try-lock that is about to leave. So a try-lock stays until that node is gone or shows that it holds the
/// lock, or both could fail on a free lock.
///
/// The script drives the state machine of one claim, the contender, without a server: it supplies replies, and gets the
/// next requests. `first` is the node ahead, and `Script.node` is the claim's own. `unsure(on:)` says that no watch
/// event has come for a while.
@Suite struct ContenderAskingTests {
    private typealias Script = ContenderScript

    private static let first = "_c_1-lock-0000000003"
    private static let read = Operation.getData(path: "/app/" + first)
    private static let delete = Operation.delete(path: Script.path)
    private static let nodes = [first, Script.node]
    private static let watch = Operation.watch(paths: [Script.path, "/app/" + first])

    /// The reply to a read of a try-lock's node. An ACL version (`aversion`) above 0 shows that it holds the lock.
    private static func asking(showsHolder: Bool = false) -> Script.Outcome {
        let text = NodeText.bytes(Script.owner, Holder(host: "web-3", waitingSince: nil), isAsking: true)
        return .reply(.data(text, Stat(czxid: 30, aversion: showsHolder ? 1 : 0)))
    }

    /// A try-lock that has read the node ahead and left, found that node to be a try-lock too, and so has queued again.
    private static func staying() -> Script {
        var script = Script(isImpatient: true, describesHolder: false)
        #expect(script.begin(nodes) == .send([read, delete]))
        #expect(script.answer(asking(), .done()).operations.last == Script.listing)
        #expect(script.answer(.made(), .children(nodes)) == .send([watch, read]))
        #expect(script.answer(.done(), asking()) == .wait)
        return script
    }

    @Test func `A try-lock gets the lock when the try-lock ahead of it has left`() {
        var script = Self.staying()
        let event = WatchEvent(kind: .deleted, path: "/app/" + Self.first)
        #expect(script.contender.woken(by: event) == Contender.holding)
    }

    @Test func `A try-lock leaves as soon as the claim ahead shows that it holds the lock`() {
        var script = Self.staying()
        #expect(script.contender.unsure(on: 1) == .send([Self.read]))
        #expect(script.answer(Self.asking()) == .wait)
        #expect(script.contender.unsure(on: 1) == .send([Self.read]))
        #expect(script.answer(Self.asking(showsHolder: true)) == .send([Self.delete]))
        #expect(script.answer(.done()).leftContention?.holders.first?.host == "web-3")
    }

    @Test func `A try-lock that stays behind another one leaves when its time is up`() {
        var script = Self.staying()
        #expect(script.contender.outOfTime() == .send([Self.delete, Script.listing]))
    }

    @Test func `A try-lock leaves at once if the claim ahead is marked as holder, or is no try-lock`() {
        for holder in [Self.asking(showsHolder: true), .data(), .data("dlock host=web-3")] {
            let script = Script.listed(Self.first, Script.node, isImpatient: true)
            #expect(script.step(after: holder, .done()).leftContention != nil)
        }
    }

    @Test func `A try-lock starts again if the holder's node is gone when it is read`() {
        var script = Script.listed(Self.first, Script.node, isImpatient: true)
        #expect(script.answer(.error(.noNode), .done()).operations.last == Script.listing)
        #expect(script.answer(.made(), .children([Script.node])) == Contender.holding)
    }

    @Test func `A try-lock leaves if the claim ahead is for a permit`() {
        var script = Self.staying()
        let event = WatchEvent(kind: .deleted, path: Script.path)
        _ = script.contender.woken(by: event)
        _ = script.answer(.children([]))
        let nodes = ["_c_1-permit-lock-0000000003", Script.node]
        _ = script.answer(.made(), .children(nodes))
        #expect(script.answer(.done()) == .send([Self.delete]))
    }

    @Test func `A node's text marks a try-lock only if this library has written it`() {
        let holder = Holder(host: "web-3", waitingSince: nil)
        #expect(NodeText(NodeText.bytes(Script.owner, holder, isAsking: true), Stat()).isAsking)
        #expect(!NodeText(NodeText.bytes(Script.owner, holder), Stat()).isAsking)
        #expect(!NodeText(Array("wait=none".utf8), Stat()).isAsking, "another program's")
    }
}
