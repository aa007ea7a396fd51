import DistributedLocks
import Testing

@testable import ZooKeeperLocks

/// Claims with two nodes, one for Curator and one for kazoo.
@Suite struct ContenderPairTests {
    private typealias Script = ContenderScript

    private static let nodes = [Script.prefix + "0000000007", Script.kazooPrefix + "0000000008"]
    private static let paths = nodes.map { "/app/" + $0 }
    private static let made = Script.Outcome.results(.created(path: paths[0]), .created(path: paths[1]))
    private static let search = ClaimStep.send([Script.barrier, Script.listing])
    private static let holding = ClaimStep.holding(ClaimNodes(sessionID: 1, czxid: 70, paths: paths))
    private static let beginning = ClaimStep.send([
        .multi(
            [Script.prefix, Script.kazooPrefix].map {
                .create(path: "/app/" + $0, data: [1, 2], access: [.open], mode: .ephemeralSequential)
            }
        ), Script.listing,
    ])

    /// A pair that holds.
    private static func holder() -> Script {
        Script.creating(.both).after(made, .children(nodes)).after(.stat(), .stat(), .children(nodes))
    }

    @Test func `Both are made in one transaction, and asked when`() {
        var script = Script(recipe: .both)
        #expect(script.contender.begin() == Self.beginning)
        let looked = script.answer(Self.made, .children(Self.nodes))
        #expect(looked == .send(Self.paths.map { .exists(path: $0) } + [Script.listing]))
        #expect(script.answer(.stat(), .stat(), .children(Self.nodes)) == Self.holding)
    }

    @Test func `A transaction that fails because the directory is missing`() {
        var script = Script.creating(.both)
        let failed = Script.Outcome.results(.failed(.noNode), .failed(.runtimeInconsistency))
        let step = script.answer(failed, .error(.noNode))
        #expect(step.operations.first == .create(path: "/app", access: [.open], mode: .persistent))
        #expect(script.answer(.error(.noNode), failed, .error(.noNode)) == .makeRoot)
        _ = script.contender.rootMade()
        let next = script.answer(.made("app"), Self.made, .children(Self.nodes))
        #expect(next.operations == Self.paths.map { .exists(path: $0) } + [Script.listing])
    }

    @Test func `A transaction that fails for another reason, which may be that of the second step`() {
        for failed in [
            Script.Outcome.results(.failed(.noAuth), .failed(.runtimeInconsistency)),
            .results(.failed(.ok), .failed(.noAuth)),
        ] {
            #expect(Script.creating(.both).step(after: failed, .children([])) == .failed(.server(.noAuth)))
        }
    }

    @Test func `Answers that make no sense`() {
        for results in [
            Script.Outcome.results(.created(path: "/app/a")), .results(), .results(.done, .done),
            .results(.failed(.ok), .failed(.runtimeInconsistency)),
        ] {
            #expect(Script.creating(.both).step(after: results, .children([])).isUnexpected)
        }
    }

    @Test func `The answer is lost, and both are found`() {
        var script = Script.creating(.both)
        #expect(script.answer(.lost, .lost) == Self.search)
        _ = script.answer(.results(.done), .children(Self.nodes.reversed()))
        #expect(script.answer(.stat(), .stat(), .children(Self.nodes)) == Self.holding)
    }

    @Test func `Of two different transactions neither counts`() {
        var script = Script.searching(.both)
        _ = script.answer(.results(.done), .children(Self.nodes))
        let step = script.answer(.stat(czxid: 60), .stat(czxid: 70), .children(Self.nodes))
        #expect(step == .send([.delete(path: Self.paths[1]), Script.listing]))
        // Then only one node remains, and is deleted as well.
        _ = script.answer(.done(), .children([Self.nodes[0]]))
        let next = script.answer(.stat(czxid: 60), .children([Self.nodes[0]]))
        #expect(next == .send([.delete(path: Self.paths[0]), Script.listing]))
        #expect(script.answer(.done(), .children([])) == Self.beginning)
    }

    /// Otherwise the remaining node would stay ahead of the new pair while the session lives, and the claim would wait
    /// for itself.
    @Test func `If one of them was deleted, the other one is removed before both are made again`() {
        var script = Script.creating(.both)
        _ = script.answer(Self.made, .children(Self.nodes))
        let first = script.answer(.stat(), .stat(), .children([Self.nodes[1]]))
        #expect(first == Self.search)
        _ = script.answer(.results(.done), .children([Self.nodes[1]]))
        let step = script.answer(.stat(), .children([Self.nodes[1]]))
        #expect(step == .send([.delete(path: Self.paths[1]), Script.listing]))
        #expect(script.answer(.done(), .children([])) == Self.beginning)
    }

    @Test func `A confirmation that finds one of them deleted leads to a search`() {
        var script = Self.holder()
        #expect(script.contender.confirm() == .send([.multi(Self.paths.map { .check(path: $0) })]))
        #expect(script.answer(.results(.failed(.ok), .failed(.noNode))) == Self.search)
    }

    @Test func `Leaving deletes both`() {
        var script = Self.holder()
        let step = script.contender.leave()
        #expect(step == .send(Self.paths.map { .delete(path: $0) } + [Script.listing]))
        #expect(script.answer(.done(), .lost, .lost).operations.count == 3)
        #expect(script.answer(.error(.noNode), .done(), .children([])) == .left(Contention()))
        #expect(script.contender.own == nil)
    }
}
