import DistributedLocks
import NetworkSupport
import Testing

@testable import ZooKeeperLocks

@Suite struct ContenderWaitingTests {
    private typealias Script = ContenderScript

    /// The watches on the own node and on others.
    private static func watch(_ nodes: String...) -> Operation {
        .watch(paths: ([Script.node] + nodes).map { "/app/" + $0 })
    }

    private static func read(_ node: String) -> Operation { .getData(path: "/app/" + node) }

    private static let listing = ClaimStep.send([Script.listing])

    /// Whether a claim begins anew after these outcomes, with nothing of its own.
    private static func beginsAnew(_ script: Script, after outcomes: Script.Outcome...) -> Bool {
        var contender = script.contender
        let operations = contender.answered(outcomes).operations
        guard case .create(_, _, _, .ephemeralSequential) = operations.first else { return false }
        return operations.last == Script.listing && contender.own == nil
    }

    // MARK: Waiting

    private static func deleted(_ node: String, isBelated: Bool = false) -> WatchEvent {
        WatchEvent(kind: .deleted, path: "/app/" + node, isBelated: isBelated)
    }

    @Test func `One request watches the predecessor and the own node`() {
        var script = Script()
        let step = script.begin([Script.node, Script.behind, Script.before])
        #expect(step == .send([Self.watch(Script.before), Self.read(Script.before)]))
        let contention = Contention(
            holders: [Holder(label: "another program's lock (me)", waitingSince: UnixTime(microseconds: 1_000_000))],
            ahead: 0
        )
        #expect(script.answer(.done(), .data()) == .queued(contention))
        #expect(script.contender.wait() == .wait)
    }

    @Test func `A waiter does not look for the holder if the caller does not ask`() {
        var script = Script(describesHolder: false)
        #expect(script.begin([Script.node, Script.before, "x-9-0000000001"]) == .send([Self.watch(Script.before)]))
        #expect(script.answer(.done()) == .queued(Contention(ahead: 1)))
    }

    @Test func `A waiter looks for the holder once`() {
        var script = Script()
        let holder = "x-9-0000000001"
        let step = script.begin([Script.node, Script.before, holder])
        #expect(step == .send([Self.watch(Script.before), Self.read(holder)]))
        let contention = script.answer(.done(), .data("dlock host=web-3")).queuedContention
        #expect(contention?.ahead == 1 && contention?.holders.first?.host == "web-3")
        #expect(script.contender.woken(by: nil) == Self.listing)
        let next = script.answer(.children([Script.node, Script.before, holder]))
        #expect(next == .send([Self.watch(Script.before)]))
        #expect(script.answer(.done()) == .wait)
    }

    @Test func `A holder that cannot be looked at is not named`() {
        for outcome in [Script.Outcome.lost, .error(.noNode), .error(.noAuth), .done()] {
            var script = Script.listed(Script.node, Script.before, "x-9-0000000001")
            #expect(script.answer(.done(), outcome) == .queued(Contention(ahead: 1)))
        }
    }

    private static let holder = "_c_1-lock-0000000003"

    /// A waiter that knows that nothing but one holder is ahead.
    private static func next(verifiesNode: Bool = false) -> Script {
        var script = Script(describesHolder: false, verifiesNode: verifiesNode)
        #expect(script.begin([holder, Script.node, Script.behind]) == .send([watch(holder)]))
        _ = script.answer(.done())
        return script
    }

    @Test func `The next in the queue holds the lock as soon as the holder's node is gone`() {
        var script = Self.next()
        #expect(script.contender.woken(by: Self.deleted(Self.holder)) == Contender.holding)
    }

    @Test func `The next in the queue looks for its own node first if its work begins later`() {
        let looking = ClaimStep.send([.exists(path: Script.path)])
        var script = Self.next(verifiesNode: true)
        #expect(script.contender.woken(by: Self.deleted(Self.holder)) == looking)
        #expect(script.answer(.stat()) == Contender.holding)
        let verifying = Self.next(verifiesNode: true).after { $0.woken(by: Self.deleted(Self.holder)) }
        // Both nodes were deleted together.
        #expect(verifying.step(after: .error(.noNode)) == Self.listing)
        #expect(Self.beginsAnew(verifying.after(.error(.noNode)), after: .children([])))
        // In another session there is no such node either, whatever a server says.
        #expect(Self.beginsAnew(verifying, after: .stat(session: 2)))
    }

    @Test func `The next in the queue looks again if anything else has happened`() {
        let changed = WatchEvent(kind: .dataChanged, path: "/app/" + Self.holder)
        // The holder's node was gone before it was watched: a writer may have become a reader.
        let belated = Self.deleted(Self.holder, isBelated: true)
        for event in [nil, Self.deleted(Script.node), changed, belated] {
            var script = Self.next()
            #expect(script.contender.woken(by: event) == Self.listing)
        }
    }

    @Test(arguments: [
        // A writer of Curator's may have become a reader.
        ["_c_1-__WRIT__0000000003"], ["_c_0-lock-0000000002", "_c_1-__WRIT__0000000003"],
        // The holder of a permit has another node then.
        ["_c_1-permit-lock-0000000003"], ["_c_1-lock-0000000003", "leases"],
    ])
    func `A waiter that may have another predecessor looks again`(_ nodes: [String]) {
        var script = Script(describesHolder: false)
        #expect(script.begin(nodes + [Script.node]).operations.count == 1)
        _ = script.answer(.done())
        #expect(script.contender.woken(by: Self.deleted(nodes[0])) == Self.listing)
    }

    private static let waiting = ["_c_0-lock-0000000001", "_c_1-lock-0000000003", "_c_2-lock-0000000005"]

    /// A waiter behind three others, which watches the last two of them.
    private static func behindThree() -> Script {
        var script = Script(describesHolder: false)
        #expect(script.begin(waiting + [Script.node]) == .send([watch(waiting[1], waiting[2])]))
        _ = script.answer(.done())
        return script
    }

    /// The one before the last of them has gone.
    private static func behindOne() -> Script {
        var script = behindThree()
        #expect(script.contender.woken(by: deleted(waiting[1])) == listing)
        return script
    }

    @Test func `A waiter learns that it is the next while the holder has the lock, and needs no other watch`() {
        var script = Self.behindOne()
        #expect(script.answer(.children([Self.waiting[2], Script.node])) == .wait)
        #expect(script.contender.woken(by: Self.deleted(Self.waiting[2])) == Contender.holding)
    }

    @Test func `A waiter whose own node is deleted while it is the next begins anew`() {
        var script = Self.behindOne()
        #expect(script.answer(.children([Self.waiting[2], Script.node])) == .wait)
        #expect(script.contender.woken(by: Self.deleted(Script.node)) == Self.listing)
        #expect(Self.beginsAnew(script, after: .children([Self.waiting[2]])))
    }

    @Test func `A waiter that learns that the last predecessor is gone as well holds the lock`() {
        #expect(Self.behindOne().step(after: .children([Script.node, Script.behind])) == Contender.holding)
    }

    @Test func `A waiter that learns of other predecessors watches the last two of them`() {
        var script = Self.behindOne()
        let step = script.answer(.children([Self.waiting[0], Self.waiting[2], Script.node]))
        #expect(step == .send([Self.watch(Self.waiting[0], Self.waiting[2])]))
        #expect(script.answer(.done()) == .wait)
        script = Self.behindThree()
        #expect(script.contender.woken(by: Self.deleted(Self.waiting[2])) == Self.listing)
        let next = script.answer(.children([Self.waiting[0], Self.waiting[1], Script.node]))
        #expect(next == .send([Self.watch(Self.waiting[0], Self.waiting[1])]))
    }

    @Test func `Watches that have fired, or went with a session, are set again`() {
        let changed = WatchEvent(kind: .dataChanged, path: "/app/" + Self.waiting[2])
        for event in [changed, nil] {
            var script = Self.behindOne()
            #expect(script.answer(.children([Self.waiting[2], Script.node])) == .wait)
            #expect(script.contender.woken(by: event) == Self.listing)
            let step = script.answer(.children([Self.waiting[2], Script.node]))
            #expect(step == .send([Self.watch(Self.waiting[2])]))
        }
    }

    @Test func `A waiter that cannot look is not the next`() {
        #expect(Self.behindOne().step(after: .lost) == Self.listing)
    }

    // MARK: Waiting for long

    @Test func `A waiter without an event for a while reads the node that it waits for`() {
        var script = Self.next()
        #expect(script.contender.unsure(on: 1) == .send([Self.read(Self.holder)]))
        #expect(script.step(after: .error(.noNode)) == Self.listing && script.step(after: .lost) == Self.listing)
        // A later server would keep back the event that this node is gone.
        #expect(script.step(after: .error(.noAuth)) == .failed(.server(.noAuth)))
        #expect(Self.beginsAnew(script, after: .data(session: 2)))
        #expect(script.answer(.data()) == .wait)
        #expect(script.contender.unsure(on: 1) == .wait)
        // The client may have other rights there.
        #expect(script.contender.unsure(on: 2) == .send([Self.read(Self.holder)]))
        _ = script.answer(.data())
        #expect(script.contender.woken(by: Self.deleted(Self.holder)) == Contender.holding)
    }

    // MARK: Being woken

    @Test func `A woken waiter without a predecessor holds the lock`() {
        var script = Script.queued
        #expect(script.contender.woken(by: nil) == Self.listing)
        #expect(script.answer(.children([Script.node, Script.behind])) == Contender.holding)
    }

    @Test func `A woken waiter whose predecessor was not the holder watches the next one`() {
        var script = Script.woken
        #expect(script.answer(.children(["x-9-0000000001", Script.node])) == .send([Self.watch("x-9-0000000001")]))
        #expect(script.answer(.done()) == .wait)
    }

    @Test func `A watch whose answer is lost is not relied on`() {
        var script = Script.listed(Script.before, Script.node)
        #expect(script.answer(.lost) == Self.listing)
        #expect(script.answer(.children([Script.before, Script.node])).operations.first == Self.watch(Script.before))
    }

    @Test func `A watch in another session is not relied on`() {
        #expect(Self.beginsAnew(.listed(Script.before, Script.node), after: .done(session: 2), .data(session: 2)))
    }

    @Test(arguments: [ServerError.noAuth, .throttled])
    func `A watch that is refused`(_ error: ServerError) {
        #expect(Script.listed(Script.before, Script.node).step(after: .error(error)) == .failed(.server(error)))
    }

    @Test func `A woken waiter begins anew if its session has ended, or its node or its directory was deleted`() {
        #expect(Self.beginsAnew(.woken, after: .children([Script.node], session: 2)))
        #expect(Self.beginsAnew(.woken, after: .children([Script.behind])))
        #expect(Self.beginsAnew(.woken, after: .error(.noNode)))
    }

    @Test func `A list that is lost is asked for again`() {
        for failure in [RequestFailure.unanswered("gone"), .overdue, .notSent("no")] {
            #expect(Script.woken.step(after: .failure(failure)) == Self.listing)
        }
    }

    @Test func `A waiter fails if its list is refused, cannot be sent, or makes no sense`() {
        #expect(Script.woken.step(after: .error(.noAuth)) == .failed(.server(.noAuth)))
        for failure in [RequestFailure.cancelled, .closed, .refused("no")] {
            #expect(Script.woken.step(after: .failure(failure)) == .failed(.request(failure)))
        }
        #expect(Script.woken.step(after: .data()).isUnexpected)
    }

    @Test func `An answer without a request changes nothing`() {
        #expect(Script.queued.step(after: .children([Script.node])) == .wait)
    }

    // MARK: Permits of the same name

    private static let counting = ClaimStep.send([
        .getChildren(path: "/app/leases"), .exists(path: ContenderScript.path),
    ])

    @Test func `Where there are permits, none may be held`() {
        for leases in [Script.Outcome.error(.noNode), .children([]), .children(["stray"])] {
            var script = Script()
            #expect(script.begin([Script.node, "leases"]) == Self.counting)
            #expect(script.answer(leases, .stat()) == Contender.holding)
        }
    }

    @Test func `A claim waits for a permit that is held, and looks again when it is gone`() {
        var script = Script.listed(Script.node, "leases")
        let permit = "leases/_c_1-lease-0000000004"
        let step = script.answer(.children(["_c_1-lease-0000000004"]), .stat())
        #expect(step == .send([Self.watch(permit), Self.read(permit)]))
        let contention = script.answer(.done(), .data()).queuedContention
        #expect(contention?.holders.count == 1 && contention?.ahead == 0)
        #expect(script.contender.woken(by: Self.deleted(permit)) == Self.listing)
    }

    @Test func `A claim that has lost its place meanwhile looks again`() {
        #expect(Script.listed(Script.node, "leases").step(after: .children([]), .error(.noNode)) == Self.listing)
    }

    // MARK: Numbers that do not tell

    private static let late = "x-1-2147483647"
    private static let ours = ContenderScript.prefix + "2147483647"

    private static func atEnd() -> Script {
        var script = Script.creating()
        #expect(
            script.answer(.made(ours), .children([late, ours]))
                == .send([.exists(path: "/app/" + late), .exists(path: "/app/" + ours)])
        )
        return script
    }

    @Test func `The transactions tell the order of the claims`() {
        let script = Self.atEnd()
        let watch = Operation.watch(paths: ["/app/" + Self.ours, "/app/" + Self.late])
        #expect(script.step(after: .stat(czxid: 69), .stat()) == .send([watch, Self.read(Self.late)]))
        let holding = ClaimStep.holding(ClaimNodes(sessionID: 1, czxid: 70, paths: ["/app/" + Self.ours]))
        #expect(script.step(after: .stat(czxid: 71), .stat()) == holding)
        #expect(script.step(after: .error(.noNode), .stat()) == holding)
    }

    @Test(arguments: [ServerError.throttled, .requestTimeout, .noAuth, .marshallingError])
    func `A node that cannot be asked for is not taken for gone`(_ error: ServerError) {
        #expect(Self.atEnd().step(after: .error(error), .stat()) == .failed(.server(error)))
    }

    @Test func `No order is taken from answers that are lost, make no sense, or lack the own node`() {
        let script = Self.atEnd()
        #expect(script.step(after: .lost, .lost) == Self.listing)
        #expect(script.step(after: .data(), .stat()).isUnexpected)
        #expect(Self.beginsAnew(script, after: .stat(czxid: 69), .error(.noNode)))
        #expect(Self.beginsAnew(script, after: .stat(czxid: 71), .stat(session: 2)))
    }

    // MARK: Confirming

    private static let confirmation = ClaimStep.send([.multi([.check(path: ContenderScript.path)])])

    @Test func `A transaction says that the node exists`() {
        var script = Script()
        _ = script.begin()
        #expect(!script.contender.isConfirmed)
        #expect(script.contender.confirm() == Self.confirmation)
        #expect(script.answer(.results(.done)) == Contender.holding)
        #expect(script.contender.isConfirmed)
    }

    @Test func `A transaction says that the node is gone`() {
        for outcome in [Script.Outcome.results(.failed(.noNode)), .error(.noNode), .results(.done, session: 2)] {
            #expect(Self.beginsAnew(.confirming, after: outcome))
        }
    }

    @Test func `The transaction is lost, refused, or answered without sense`() {
        let script = Script.confirming
        #expect(script.step(after: .lost) == Self.listing)
        #expect(script.after(.lost).step(after: .children([Script.node])) == Contender.holding)
        #expect(script.step(after: .error(.noAuth)) == .failed(.server(.noAuth)))
        #expect(script.step(after: .failure(.closed)) == .failed(.request(.closed)))
        #expect(script.step(after: .data()).isUnexpected)
    }

    @Test func `A claim without a node cannot confirm it, and begins`() {
        var (script, fresh) = (Script(), Script())
        #expect(script.contender.confirm() == fresh.contender.begin() && script.contender.own == nil)
    }
}
