import DistributedLocks
import DistributedLocksTesting
import Testing

@testable import DLockCommands

/// A run is several requests for one name that are sent without waiting for each other's answers. `ServeRunTests` has
/// runs on real servers.
struct RequestRunTests {
    /// One client and its server, which queues a request at its first arrival. Tasks resume in any order.
    private struct Model {
        let name: LockName
        var order = RequestOrder()
        var connection = 0
        /// The requests whose tasks are about to make an attempt, with whether they are part of a run.
        var runnable: [(id: Int64, isInRun: Bool)] = []
        var requestsUnderWay: [Int64] = []
        var answersUnderWay: [Int64] = []
        var queue: [Int64] = []
        var answered = 0

        mutating func add(_ id: Int64) {
            let admission = order.add(RequestOrder.Entry(id: id, tryMode: nil, joinsRun: true), for: name)
            if admission != .later { runnable.append((id, admission == .inRun)) }
        }

        mutating func attempt(at index: Int) {
            let (id, isInRun) = runnable[index]
            guard !isInRun || order.beginAttempt(of: id, for: name, on: connection) == .go else { return }
            runnable.remove(at: index)
            requestsUnderWay.append(id)
        }

        mutating func deliverRequest() {
            guard !requestsUnderWay.isEmpty else { return }
            let id = requestsUnderWay.removeFirst()
            if !queue.contains(id) { queue.append(id) }
            answersUnderWay.append(id)
        }

        mutating func deliverAnswer() {
            guard !answersUnderWay.isEmpty else { return }
            let id = answersUnderWay.removeFirst()
            runnable += order.answered(id, for: name, at: LeaseClock.Instant(offset: .zero)).map { ($0, true) }
            answered += 1
        }

        /// A store may retry on the next connection without reporting the failure.
        mutating func breakConnection() {
            runnable += (answersUnderWay + requestsUnderWay).map { ($0, true) }
            requestsUnderWay = []
            answersUnderWay = []
            connection += 1
        }

        mutating func roundTrip() {
            runnable.sort { $0.id < $1.id }
            for _ in runnable.indices { attempt(at: 0) }
            while !requestsUnderWay.isEmpty { deliverRequest() }
            while !answersUnderWay.isEmpty { deliverAnswer() }
        }
    }

    private let name: LockName
    private let now = LeaseClock.Instant(offset: .zero)

    init() throws {
        name = try LockName("a")
    }

    @Test(arguments: [(1, 1), (2, 2), (65, 2), (66, 3), (641, 11)])
    func `A burst takes one round trip for its first request, and one for each 64 others`(count: Int, trips: Int) {
        var model = Model(name: name)
        for id in 0..<Int64(count) { model.add(id) }
        for _ in 1..<trips { model.roundTrip() }
        #expect(model.answered < count)
        model.roundTrip()
        #expect(model.answered == count && model.order.isEmpty)
    }

    @Test func `The server queues requests in their order, however tasks resume and connections break`() {
        for seed in 0..<100 as Range<UInt64> {
            var random = SeededGenerator(seed: seed)
            var model = Model(name: name)
            var count: Int64 = 0
            for _ in 0..<200 {
                switch Int.random(in: 0..<20, using: &random) {
                case 0: model.breakConnection()
                case 1...3:
                    model.add(count)
                    count += 1
                case 4...6: model.deliverRequest()
                case 7...9: model.deliverAnswer()
                default:
                    if let index = model.runnable.indices.randomElement(using: &random) { model.attempt(at: index) }
                }
            }
            for _ in 0...count { model.roundTrip() }
            #expect(model.queue == Array(0..<count), "seed \(seed)")
            #expect(model.order.isEmpty, "seed \(seed)")
        }
    }

    @Test func `No request joins a run behind one that the server has refused for the moment`() {
        var order = RequestOrder()
        for id: Int64 in 1...2 { _ = order.add(RequestOrder.Entry(id: id, tryMode: nil, joinsRun: true), for: name) }
        _ = order.answered(1, for: name, at: now)
        let first = order.beginAttempt(of: 2, for: name, on: 0)
        order.attemptFailed(of: 2, for: name)
        let admission = order.add(RequestOrder.Entry(id: 3, tryMode: nil, joinsRun: true), for: name)
        let early = order.beginAttempt(of: 3, for: name, on: 0)
        _ = order.answered(2, for: name, at: now)
        let later = order.beginAttempt(of: 3, for: name, on: 0)
        #expect(admission == .inRun)
        #expect([first, early, later] == [.go, .wait(isRetry: false), .go])
    }

    @Test func `A try ends a run, and is sent alone`() {
        var order = RequestOrder()
        for id: Int64 in 1...5 {
            _ = order.add(RequestOrder.Entry(id: id, tryMode: id == 4 ? .exclusive : nil, joinsRun: id != 4), for: name)
        }
        let admitted = (Int64(1)...4).map { order.answered($0, for: name, at: now) }
        #expect(admitted == [[2, 3], [], [4], [5]])
    }
}
