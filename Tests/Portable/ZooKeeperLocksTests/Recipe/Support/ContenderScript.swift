import DistributedLocks
import NetworkSupport

@testable import ZooKeeperLocks

/// A contender for the lock `/app`, and short ways to its phases. Our session is number 1.
struct ContenderScript {
    typealias Outcome = RequestBatch.Outcome

    var contender: Contender

    static let owner = OwnerID(high: 0x3334_5f98_9423_4e0c, low: 0xa7b5_9f81_9e3e_c2e1)
    static let prefix = NodePrefixes(owner, recipe: .curator).prefixes[0]
    static let kazooPrefix = NodePrefixes(owner, recipe: .kazoo).prefixes[0]
    /// Our node, the seventh.
    static let node = prefix + "0000000007"
    static let path = "/app/" + node
    /// Nodes of others.
    static let before = "x-1-0000000003"
    static let behind = "x-2-0000000009"
    static let listing = Operation.getChildren(path: "/app")
    static let barrier = Operation.multi([.check(path: "/app")])

    init(
        recipe: ZooKeeperRecipe = .curator,
        isImpatient: Bool = false,
        describesHolder: Bool = true,
        verifiesNode: Bool = false,
        directory: String = "/app"
    ) {
        let plan = ClaimPlan(
            directory: directory,
            semaphore: LockNodes(directory, recipe: recipe),
            names: NodePrefixes(Self.owner, recipe: recipe),
            data: [1, 2],
            access: [.open],
            directoryMode: recipe == .curator ? .container : .persistent
        )
        contender = Contender(
            plan,
            isImpatient: isImpatient,
            describesHolder: describesHolder,
            verifiesNode: verifiesNode
        )
    }

    // MARK: Going on

    /// Begins, and has its node made and the others listed.
    mutating func begin(_ nodes: [String] = [node]) -> ClaimStep {
        _ = contender.begin()
        return answer(.made(), .children(nodes))
    }

    /// The requests of the last step come to this.
    mutating func answer(_ outcomes: Outcome...) -> ClaimStep { contender.answered(outcomes) }

    // MARK: Phases

    /// Has asked for its node.
    static func creating(_ recipe: ZooKeeperRecipe = .curator) -> Self {
        var script = Self(recipe: recipe)
        _ = script.contender.begin()
        return script
    }

    /// Has found no directory, and asked for that.
    static var makingDirectory: Self { creating().after(.error(.noNode), .error(.noNode)) }

    /// Has lost the answer to its creation.
    static func searching(_ recipe: ZooKeeperRecipe = .curator) -> Self { creating(recipe).after(.lost, .lost) }

    /// Has its node, and has seen these.
    static func listed(_ nodes: String..., isImpatient: Bool = false) -> Self {
        var script = Self(isImpatient: isImpatient)
        _ = script.begin(nodes)
        return script
    }

    /// Waits behind another one.
    static var queued: Self { listed(before, node).after(.done(), .data()) }

    /// Has waited, and lists the contenders again.
    static var woken: Self { queued.after { $0.woken(by: nil) } }

    /// Has waited for too long, and deletes its node.
    static var leaving: Self { queued.after { $0.outOfTime() } }

    /// Holds the lock, and has asked for a proof.
    static var confirming: Self { listed(node).after { $0.confirm() } }

    /// The same script, once the requests of its last step have come to this.
    func after(_ outcomes: Outcome...) -> Self { after { $0.answered(outcomes) } }

    /// The same script after an event.
    func after(_ event: (inout Contender) -> ClaimStep) -> Self {
        var script = self
        _ = event(&script.contender)
        return script
    }

    /// The step that would follow if the requests of the last step came to this.
    func step(after outcomes: Outcome...) -> ClaimStep {
        var contender = contender
        return contender.answered(outcomes)
    }
}

// What requests come to.
extension RequestBatch.Outcome {
    static func made(_ node: String = ContenderScript.node, czxid: Int64 = 70, session: Int64 = 1) -> Self {
        reply(.created(path: "/app/" + node, Stat(czxid: czxid, ephemeralOwner: session)), session)
    }

    static func children(_ nodes: [String], session: Int64 = 1) -> Self { reply(.children(nodes), session) }

    static func stat(czxid: Int64 = 70, owner: Int64 = 1, session: Int64 = 1) -> Self {
        reply(.stat(Stat(czxid: czxid, ephemeralOwner: owner)), session)
    }

    static func data(_ text: String = "me", session: Int64 = 1) -> Self {
        reply(.data(Array(text.utf8), Stat(czxid: 30, ctime: 1_000)), session)
    }

    static func results(_ results: MultiResult..., session: Int64 = 1) -> Self { reply(.results(results), session) }

    static func done(session: Int64 = 1) -> Self { reply(.done, session) }

    static func error(_ error: ServerError, session: Int64 = 1) -> Self {
        .success(Answer(result: .failure(error), sessionID: session))
    }

    static var lost: Self { .failure(.unanswered("the connection is gone")) }

    static func reply(_ reply: Reply, _ session: Int64 = 1) -> Self {
        .success(Answer(result: .success(reply), sessionID: session))
    }
}

extension ClaimStep {
    /// What is to be sent.
    var operations: [Operation] { if case .send(let operations) = self { operations } else { [] } }

    /// What a claim that is queued reports.
    var queuedContention: Contention? { if case .queued(let contention) = self { contention } else { nil } }

    /// What a claim that has left reports.
    var leftContention: Contention? { if case .left(let contention) = self { contention } else { nil } }

    /// Whether it is some failure about what a server has said.
    var isUnexpected: Bool { if case .failed(.unexpected) = self { true } else { false } }
}

extension Contender {
    /// The node exists, and has no predecessor.
    static let holding = ClaimStep.holding(ClaimNodes(sessionID: 1, czxid: 70, paths: [ContenderScript.path]))
}
