import DistributedLocks
import NetworkSupport
import Testing

@testable import ZooKeeperLocks

@Suite struct ContenderCreatingTests {
    private typealias Script = ContenderScript

    private static let creation = Operation.create(
        path: "/app/" + Script.prefix,
        data: [1, 2],
        access: [.open],
        mode: .ephemeralSequential
    )
    private static let beginning = ClaimStep.send([creation, Script.listing])
    private static let search = ClaimStep.send([Script.barrier, Script.listing])

    private static func ancestors(_ mode: CreateMode = .container) -> ClaimStep {
        .send([.create(path: "/app", access: [.open], mode: mode), creation, Script.listing])
    }

    // MARK: The node

    @Test func `The node is made and the contenders are listed in one flush, and the claim is the first`() {
        var script = Script()
        #expect(script.contender.begin() == Self.beginning)
        #expect(script.answer(.made(), .children([Script.node, "stray"])) == Contender.holding)
        #expect(script.contender.own == ClaimNodes(sessionID: 1, czxid: 70, paths: [Script.path]))
    }

    @Test func `A later contender does not count`() {
        var script = Script()
        #expect(script.begin([Script.behind, Script.node]) == Contender.holding)
    }

    @Test func `The list is lost, but not the node`() {
        var script = Script.creating()
        #expect(script.answer(.made(), .lost) == .send([Script.listing]))
        #expect(script.answer(.children([Script.node])) == Contender.holding)
    }

    @Test func `The list comes from another session than the node`() {
        var script = Script.creating()
        #expect(script.answer(.made(), .children([Script.node], session: 2)) == Self.beginning)
        #expect(script.contender.own == nil)
    }

    @Test func `Nothing was sent`() {
        let outcome = Script.Outcome.failure(.notSent("no connection"))
        #expect(Script.creating().step(after: outcome, outcome) == Self.beginning)
    }

    @Test(arguments: [RequestFailure.refused("too many"), .cancelled, .closed])
    func `Failures that a repetition does not help`(_ failure: RequestFailure) {
        #expect(Script.creating().step(after: .failure(failure), .failure(failure)) == .failed(.request(failure)))
    }

    @Test(arguments: [
        ServerError.noAuth, .invalidACL, .throttled, .noChildrenForEphemerals, .unimplemented, .quotaExceeded,
    ])
    func `The server refuses`(_ error: ServerError) {
        var script = Script.creating()
        #expect(script.answer(.error(error), .children([])) == .failed(.server(error)))
        // What may work a moment later may have been done as well.
        #expect(script.contender.isTurnedDown == (error != .throttled))
        _ = script.contender.begin()
        #expect(!script.contender.isTurnedDown)
        script = Script.creating()
        #expect(script.answer(.made(), .error(error)) == .failed(.server(error)))
        #expect(!script.contender.isTurnedDown, "the node was made, and is to be removed")
    }

    @Test func `The own node is not in the list`() {
        var script = Script()
        #expect(script.begin([Script.before]) == Self.beginning)
        #expect(script.contender.own == nil)
    }

    @Test func `A node that vanishes again and again is not made for ever`() {
        var script = Script()
        var step = script.contender.begin()
        var count = 0
        while case .send = step, count < 1_000 {
            step = script.answer(.made(), .children([]))
            count += 1
        }
        #expect(step.isUnexpected && count == 100)
    }

    @Test func `Answers that make no sense`() {
        #expect(Script.creating().step(after: .data(), .children([])).isUnexpected)
        #expect(Script.creating().step(after: .children([]), .children([])).isUnexpected)
        #expect(Script.creating().step(after: .made(), .data()).isUnexpected)
    }

    // MARK: The nodes above

    @Test func `The directory is made, and the node in the same go`() {
        var script = Script.creating()
        #expect(script.answer(.error(.noNode), .error(.noNode)) == Self.ancestors())
        let step = script.answer(.made("app"), .made(), .children([Script.node]))
        #expect(step == Contender.holding)
    }

    @Test func `A directory that another client has just made is no error`() {
        var script = Script.makingDirectory
        let step = script.answer(.error(.nodeExists), .made(), .children([Script.before, Script.node]))
        #expect(step.operations.first == .watch(paths: ["/app/" + Script.node, "/app/" + Script.before]))
    }

    @Test func `All nodes above are made from the top`() {
        var script = Script(directory: "/a/b/app")
        _ = script.contender.begin()
        let operations = script.answer(.error(.noNode), .error(.noNode)).operations
        let paths = operations.compactMap { if case .create(let path, _, _, .container) = $0 { path } else { nil } }
        #expect(paths == ["/a", "/a/b", "/a/b/app"] && operations.count == 5)
    }

    @Test func `The chroot is not there either`() {
        var script = Script.makingDirectory
        #expect(script.answer(.error(.noNode), .error(.noNode), .error(.noNode)) == .makeRoot)
        #expect(script.contender.rootMade() == Self.ancestors())
    }

    @Test func `A server that does not know containers`() {
        var script = Script.makingDirectory
        let step = script.answer(.error(.unimplemented), .error(.noNode), .error(.noNode))
        #expect(step == Self.ancestors(.persistent))
        let next = script.answer(.error(.unimplemented), .error(.noNode), .error(.noNode))
        #expect(next == .failed(.server(.unimplemented)))
    }

    @Test func `A client without the right to make the directory does not need it, if the directory exists`() {
        let script = Script.makingDirectory
        #expect(script.step(after: .error(.noAuth), .made(), .children([Script.node])) == Contender.holding)
        #expect(script.step(after: .error(.noAuth), .error(.noNode), .error(.noNode)) == .failed(.server(.noAuth)))
    }

    @Test func `The node is looked for if the answer to the making of the directory is lost`() {
        var script = Script.makingDirectory
        #expect(script.answer(.lost, .lost, .lost) == Self.search)
        #expect(script.answer(.results(.failed(.noNode)), .error(.noNode)) == Self.ancestors())
    }

    @Test func `A directory that vanishes again and again is not made for ever`() {
        var script = Script()
        var step = script.contender.begin()
        var count = 0
        while case .send(let operations) = step, count < 1_000 {
            let missing = Script.Outcome.error(.noNode)
            let answers = operations.count == 2 ? [missing, missing] : [.made("app"), missing, missing]
            step = script.contender.answered(answers)
            count += 1
        }
        #expect(step.isUnexpected && count == 100)
    }

    // MARK: A lost answer

    @Test(arguments: [RequestFailure.unanswered("gone"), .overdue])
    func `The answer is lost, the node was made`(_ failure: RequestFailure) {
        var script = Script.creating()
        #expect(script.answer(.failure(failure), .failure(failure)) == Self.search)
        let found = script.answer(.results(.done), .children([Script.before, Script.node]))
        #expect(found == .send([.exists(path: Script.path), Script.listing]))
        #expect(script.answer(.stat(), .children([Script.node])) == Contender.holding)
    }

    @Test func `The answer is lost, the node was not made`() {
        #expect(Script.searching().step(after: .results(.done), .children([Script.before])) == Self.beginning)
    }

    @Test func `A list that may be old is not believed`() {
        for failure in [RequestFailure.unanswered("gone"), .overdue, .notSent("no")] {
            var script = Script.searching()
            #expect(script.answer(.failure(failure), .children([])) == Self.search)
            #expect(script.answer(.results(.done), .failure(failure)) == Self.search)
        }
        for error in [ServerError.throttled, .requestTimeout, .noAuth, .systemError] {
            #expect(Script.searching().step(after: .error(error), .children([])) == .failed(.server(error)))
        }
    }

    @Test func `The search cannot go on`() {
        let script = Script.searching()
        #expect(script.step(after: .failure(.cancelled), .failure(.cancelled)) == .failed(.request(.cancelled)))
        #expect(script.step(after: .results(.done), .error(.noAuth)) == .failed(.server(.noAuth)))
        #expect(script.step(after: .results(.done), .data()).isUnexpected)
    }

    @Test func `A node of an expired session does not belong to the claim, and is deleted`() {
        var script = Script.searching()
        _ = script.answer(.results(.done, session: 2), .children([Script.node], session: 2))
        let step = script.answer(.stat(owner: 1, session: 2), .children([Script.node], session: 2))
        #expect(step == .send([.delete(path: Script.path), Script.listing]))
        #expect(script.contender.own == nil)
        #expect(script.answer(.done(session: 2), .children([], session: 2)) == Self.beginning)
    }

    @Test func `A found node that vanishes is made anew, and a lost look at it is repeated with the search`() {
        let found = Script.searching().after(.results(.done), .children([Script.node]))
        #expect(found.step(after: .error(.noNode), .children([])) == Self.beginning)
        #expect(found.step(after: .lost, .lost) == Self.search)
    }

    @Test func `Of two nodes of the same claim one has to go`() {
        let second = Script.prefix + "0000000008"
        var script = Script.searching()
        let looked = script.answer(.results(.done), .children([Script.node, second]))
        #expect(looked.operations == [.exists(path: Script.path), .exists(path: "/app/" + second), Script.listing])
        let step = script.answer(.stat(), .stat(czxid: 80), .children([]))
        #expect(step == .send([.delete(path: "/app/" + second), Script.listing]))
        #expect(script.answer(.done(), .children([Script.node])).operations.first == .exists(path: Script.path))
        #expect(script.answer(.stat(), .children([Script.node])) == Contender.holding)
    }

    @Test func `A server whose answer lacks the Stat of the new node is asked for it`() {
        var script = Script.creating()
        #expect(
            script.answer(.made(czxid: 0), .children([Script.node]))
                == .send([.exists(path: Script.path), Script.listing])
        )
        #expect(script.answer(.stat(), .children([Script.node])) == Contender.holding)
    }
}
