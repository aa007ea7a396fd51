import DistributedLocks
import NetworkSupport
import Testing

@testable import ZooKeeperLocks

/// A claim of one of two permits of `/app`. Our session is number 1, and our place in the queue was made in transaction
/// 70.
@Suite struct PermitContenderTests {
    private typealias Script = ContenderScript

    private static let place = NodePrefixes(Script.owner, recipe: .curator, kind: .permit).prefixes[0] + "0000000007"
    private static let guarding = Script.prefix + "0000000003"
    private static let permit = NodePrefixes.lease(Script.owner, recipe: .curator).prefixes[0] + "0000000005"
    private static let nodes = ["/app/" + place, "/app/locks/" + guarding]
    private static let lease = "/app/leases/" + permit
    private static let holding = ClaimStep.holding(ClaimNodes(sessionID: 1, czxid: 70, paths: [lease]))
    private static let looking = ClaimStep.send([.getData(path: "/app"), .getChildren(path: "/app/leases")])
    private static let watching = ClaimStep.send([
        .getData(path: "/app"), .getChildren(path: "/app/leases", watch: true),
    ])
    private static let others = ["_c_1-lease-0000000001", "_c_2-lease-0000000002"]

    private static let madeGuard = Script.Outcome.made("locks/" + guarding, czxid: 71)

    private var machine = Self.machine()

    private static func machine(isImpatient: Bool = false) -> PermitContender {
        let plan = PermitPlan(
            paths: LockNodes("/app", recipe: .curator),
            limit: 2,
            owner: Script.owner,
            holder: Holder(host: "web-3"),
            access: [.open]
        )
        return PermitContender(plan, isImpatient: isImpatient)
    }

    private mutating func answer(_ outcomes: Script.Outcome...) -> ClaimStep {
        machine.answered(outcomes)
    }

    /// What the node of the name says.
    private static func limit(_ text: String) -> Script.Outcome { .data(text) }

    /// The first in the queue, with the mutex. It has looked for permits at the same time, and looks again if that
    /// comes to nothing.
    private mutating func comeFirst(_ looks: [Script.Outcome] = [.lost, .lost]) -> ClaimStep {
        _ = machine.begin()
        let guarding = answer(.made(Self.place), .children([Self.place]))
        #expect(guarding.operations.suffix(2) == Self.looking.operations[...])
        return machine.answered([Self.madeGuard, .children([Self.guarding])] + looks)
    }

    private static func taking(writesLimit: Bool = false) -> ClaimStep {
        let data = NodeText.bytes(Script.owner, Holder(host: "web-3"), permits: 2, token: 70)
        let path = "/app/leases/" + NodePrefixes.lease(Script.owner, recipe: .curator).prefixes[0]
        let creation = MultiOperation.create(path: path, data: data, access: [.open], mode: .ephemeralSequential)
        let limit = writesLimit ? [MultiOperation.setData(path: "/app", data: Array("2".utf8))] : []
        return .send([
            .multi([creation] + limit + nodes.map { .delete(path: $0) }), .getChildren(path: "/app/leases"),
        ])
    }

    private static let taken = Script.Outcome.results(.created(path: lease), .done, .done)

    @Test mutating func `The first in the queue takes the mutex, counts, and exchanges its place for a permit`() {
        #expect(comeFirst([Self.limit("2"), .children([Self.others[0]])]) == Self.taking())
        #expect(answer(Self.taken, .children([Self.others[0], Self.permit])) == Self.holding)
        #expect(machine.nodes == [Self.lease])
    }

    @Test mutating func `A claim that waits for a permit for long looks again once on each connection`() {
        _ = comeFirst()
        _ = answer(Self.limit("2"), .children(Self.others))
        _ = answer(Self.limit("2"), .children(Self.others))
        _ = answer(Self.limit("2"), .children(Self.others))
        _ = answer(.data(), .data())
        for connection in 1...2 {
            #expect(machine.unsure(on: connection) == Self.watching)
            #expect(answer(Self.limit("2"), .children(Self.others)) == .wait)
            #expect(machine.unsure(on: connection) == .wait)
        }
    }

    @Test mutating func `A look whose answer is lost is repeated with the mutex`() {
        #expect(comeFirst() == Self.looking)
        #expect(machine.nodes == Self.nodes)
        #expect(answer(Self.limit("2"), .children([Self.others[0]])) == Self.taking())
    }

    @Test mutating func `A look before the mutex was free does not count`() {
        _ = machine.begin()
        _ = answer(.made(Self.place), .children([Self.place]))
        let other = "_c_1-lock-0000000001"
        let step = answer(Self.madeGuard, .children([other, Self.guarding]), Self.limit("2"), .children([]))
        #expect(step.operations.first == .watch(paths: [Self.nodes[1], "/app/locks/" + other]))
        _ = answer(.done())
        _ = answer(Self.limit("2"), .children([]))
        let gone = WatchEvent(kind: .deleted, path: "/app/locks/" + other)
        #expect(machine.woken(by: gone) == Self.looking)
    }

    @Test(arguments: ["", "3"])
    mutating func `The first of a semaphore that is not in use says how many permits there are`(_ data: String) {
        _ = comeFirst()
        #expect(answer(Self.limit(data), .error(.noNode)) == Self.taking(writesLimit: true))
    }

    @Test mutating func `What others have written into the node of the name stays`() {
        _ = comeFirst()
        #expect(answer(Self.limit("10.0.0.7"), .children([])) == Self.taking())
    }

    @Test mutating func `Another number of permits is refused, and nothing is left`() {
        _ = comeFirst()
        let leaving = answer(Self.limit("3"), .children([Self.others[0]]))
        #expect(leaving.operations.dropFirst() == ArraySlice(Self.nodes.map { .delete(path: $0) }))
        #expect(answer(.children([]), .done(), .done()) == .failed(.otherLimit(3, wanted: 2)))
        #expect(machine.isTurnedDown && machine.nodes == nil)
    }

    @Test mutating func `If all permits are held, the first in the queue watches them, and no other waiter does`() {
        _ = comeFirst()
        #expect(answer(Self.limit("2"), .children(Self.others)) == Self.watching)
        // Who holds them is asked for once.
        #expect(answer(Self.limit("2"), .children(Self.others)) == Self.looking)
        let reading = answer(Self.limit("2"), .children(Self.others))
        #expect(reading == .send(Self.others.map { .getData(path: "/app/leases/" + $0) }))
        let contention = answer(.data(), .data()).queuedContention
        #expect(contention?.holders.count == 2 && contention?.ahead == 0)
        #expect(machine.wait() == .wait)
        #expect(machine.woken(by: nil) == Self.looking)
        #expect(answer(Self.limit("2"), .children([Self.others[1]])) == Self.taking())
    }

    @Test mutating func `A claim that does not wait leaves if all permits are held, and names the holders`() {
        machine = Self.machine(isImpatient: true)
        _ = comeFirst()
        let leaving = answer(Self.limit("2"), .children(Self.others))
        #expect(leaving.operations.count == 3)
        #expect(answer(.children(Self.others), .done(), .done()).operations.count == 2)
        #expect(answer(.data(), .data()).leftContention?.holders.count == 2)
    }

    @Test(arguments: [true, false])
    mutating func `A claim that does not wait lets those pass that are about to have a permit, if one remains`(
        _ isFree: Bool
    ) {
        machine = Self.machine(isImpatient: true)
        let ahead = "_c_9-permit-lock-0000000006"
        _ = machine.begin()
        _ = answer(.made(Self.place), .children([ahead, Self.place]))
        #expect(answer(.data()) == Self.looking)
        let step = answer(Self.limit("2"), .children(isFree ? [] : [Self.others[0]]))
        #expect(isFree ? step == .wait : step.operations.last == .delete(path: Self.nodes[0]))
    }

    @Test mutating func `A claim behind a writer leaves if it does not wait`() {
        machine = Self.machine(isImpatient: true)
        _ = machine.begin()
        _ = answer(.made(Self.place), .children([Script.before, Self.place]))
        _ = answer(.data())
        #expect(answer(Self.limit(""), .error(.noNode)).operations.last == .delete(path: Self.nodes[0]))
    }

    @Test mutating func `The node of the permits is made when it is missing`() {
        _ = comeFirst([Self.limit("2"), .error(.noNode)])
        let missing = Script.Outcome.results(
            .failed(.noNode),
            .failed(.runtimeInconsistency),
            .failed(.runtimeInconsistency)
        )
        #expect(
            answer(missing, .error(.noNode))
                == .send([.create(path: "/app/leases", data: [], access: [.open], mode: .container)])
        )
        #expect(answer(.error(.nodeExists)) == Self.taking())
    }

    @Test mutating func `Without its place or the mutex a claim gets no permit, and gives the mutex back`() {
        _ = comeFirst([Self.limit("2"), .children([])])
        let gone = Script.Outcome.results(.failed(.ok), .failed(.noNode), .failed(.runtimeInconsistency))
        #expect(answer(gone, .children([])) == Self.searching)
        let step = answer(.results(.done), .children([]), .children([Self.guarding]))
        #expect(step == .send([.delete(path: Self.nodes[1])]))
        #expect(answer(.done()) == Self.searching)
        #expect(answer(.results(.done), .children([]), .children([])) == .send([Script.barrier, Script.listing]))
    }

    private static let searching = ClaimStep.send([
        Script.barrier, .getChildren(path: "/app/leases"), .getChildren(path: "/app/locks"),
    ])

    @Test mutating func `A permit is found again when the answer is lost, and keeps its token`() {
        _ = comeFirst([Self.limit("2"), .children([])])
        #expect(answer(.lost, .lost) == Self.searching)
        #expect(
            answer(.results(.done), .children([Self.permit]), .children([]))
                == .send([.getData(path: Self.lease), .getChildren(path: "/app/leases")])
        )
        let text = NodeText.bytes(Script.owner, Holder(), permits: 2, token: 70)
        let data = Script.Outcome.reply(.data(text, Stat(czxid: 99, ephemeralOwner: 1)))
        #expect(answer(data, .children([Self.permit])) == Self.holding)
    }

    @Test mutating func `While it is not known whether a permit was made, no nodes are known for certain`() {
        _ = comeFirst([Self.limit("2"), .children([])])
        #expect(machine.nodes == nil)
        var cancelled = machine
        _ = cancelled.answered([.failure(.cancelled), .failure(.cancelled)])
        #expect(cancelled.nodes == nil)
        _ = answer(.lost, .lost)
        #expect(machine.nodes == nil)
        _ = answer(.results(.done), .children([Self.permit]), .children([]))
        #expect(machine.nodes == nil)
    }

    @Test mutating func `A permit of an earlier session is deleted`() {
        _ = machine.search()
        _ = answer(.results(.done), .children([Self.permit]), .children([]))
        #expect(answer(.data(), .children([Self.permit])) == .send([.delete(path: Self.lease)]))
    }

    @Test mutating func `A permit too many, which another program has added, is given back`() {
        _ = comeFirst([Self.limit("2"), .children([Self.others[0]])])
        #expect(answer(Self.taken, .children(Self.others + [Self.permit])) == .send([.delete(path: Self.lease)]))
        #expect(answer(.done()) == Self.searching)
    }

    @Test mutating func `A holder whose node is gone is none`() {
        _ = comeFirst([Self.limit("2"), .children([])])
        _ = answer(Self.taken, .children([Self.permit]))
        #expect(machine.confirm() == .send([.multi([.check(path: Self.lease)])]))
        #expect(answer(.results(.done)) == Self.holding && machine.isConfirmed)
        _ = machine.confirm()
        #expect(answer(.results(.failed(.noNode))) == Self.searching)
    }

    @Test mutating func `A permit that is confirmed in another session is searched for again`() {
        _ = comeFirst([Self.limit("2"), .children([])])
        _ = answer(Self.taken, .children([Self.permit]))
        _ = machine.confirm()
        #expect(answer(.results(.done, session: 2)) == Self.searching)
    }

    @Test mutating func `A claim fails if its nodes vanish again and again`() {
        for _ in 1..<PermitContender.maximumRetries { #expect(machine.again() == Self.searching) }
        #expect(machine.again().isUnexpected)
    }

    @Test mutating func `A claim fails if the server lists the permits with a reply of another kind`() {
        _ = comeFirst()
        #expect(answer(Self.limit("2"), .done()).isUnexpected)
    }

    @Test mutating func `A claim fails if its transaction creates no permit, and names no error`() {
        _ = comeFirst([Self.limit("2"), .children([])])
        #expect(answer(.results(.done, .done, .done), .children([])).isUnexpected)
    }

    private static let otherGuard = "_c_1-lock-0000000001"

    /// The first in the queue, while a client of Curator has the mutex. Returns the step after the watch is set.
    private mutating func findMutexHeld() -> ClaimStep {
        _ = machine.begin()
        _ = answer(.made(Self.place), .children([Self.place]))
        _ = answer(Self.madeGuard, .children([Self.otherGuard, Self.guarding]), Self.limit("2"), .children([]))
        _ = answer(.done())
        return answer(Self.limit("2"), .children([]))
    }

    @Test mutating func `A claim that waits long for the mutex reads its holder's node once on each connection`() {
        _ = findMutexHeld()
        for connection in 1...2 {
            #expect(machine.unsure(on: connection) == .send([.getData(path: "/app/locks/" + Self.otherGuard)]))
            #expect(answer(.data()) == .wait)
            #expect(machine.unsure(on: connection) == .wait)
        }
    }

    @Test mutating func `A claim that does not wait leaves if another client has the mutex`() {
        machine = Self.machine(isImpatient: true)
        let deletions = findMutexHeld().operations.suffix(2)
        #expect(Array(deletions) == Self.nodes.map { .delete(path: $0) })
    }
}
