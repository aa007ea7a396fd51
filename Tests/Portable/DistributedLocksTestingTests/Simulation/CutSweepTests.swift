import DistributedLocksTesting
import Testing

@Suite struct CutSweepTests {
    /// A scene of some requests, each of which is repeated if a cut has lost it.
    private func tell(_ requests: Int, _ cuts: [SimulatedCut]) -> (count: Int, met: [SimulatedCut]) {
        var plan = SimulatedCuts(cuts)
        var met: [SimulatedCut] = []
        var left = requests
        while left > 0 {
            let moment = plan.next()
            if let moment { met.append(SimulatedCut(at: plan.requests, moment)) }
            if moment == nil || moment == .afterReply { left -= 1 }
        }
        return (plan.requests, met)
    }

    @Test func `Each request meets a cut at each moment`() {
        var told: [[SimulatedCut]] = []
        let report = CutSweep().run { cuts in
            told.append(cuts)
            let scene = tell(4, cuts)
            #expect(scene.met == cuts)
            return CutSweep.Outcome(requests: scene.count, violation: nil)
        }
        #expect(report.requests == 4)
        #expect(report.runs == 13)
        #expect(report.isComplete)
        #expect(told.first == [])
        let all = (1...4).flatMap { request in SimulatedCut.Moment.allCases.map { [SimulatedCut(at: request, $0)] } }
        #expect(Set(told.dropFirst()) == Set(all))
    }

    @Test(arguments: [1, 3, nil])
    func `A second cut follows the first one, also in what is repeated`(_ reach: Int?) {
        var pairs: Set<[SimulatedCut]> = []
        let report = CutSweep(reach: reach).run { cuts in
            let scene = tell(4, cuts)
            #expect(scene.met == cuts)
            if cuts.count == 2 { pairs.insert(cuts) }
            return CutSweep.Outcome(requests: scene.count, violation: nil)
        }
        #expect(report.isComplete)
        #expect(report.runs == 13 + pairs.count)
        #expect(pairs.allSatisfy { $0[0].request < $0[1].request })
        #expect(pairs.allSatisfy { $0[1].request - $0[0].request <= reach ?? .max })
        #expect(pairs.contains([.init(at: 4, .beforeReply), .init(at: 5, .beforeDelivery)]))
    }

    @Test func `The report has the cuts that break a promise`() {
        let report = CutSweep(reach: nil).run { cuts in
            let isBroken = cuts.contains(.init(at: 2, .beforeReply))
            return CutSweep.Outcome(requests: tell(3, cuts).count, violation: isBroken ? "left behind" : nil)
        }
        // Both alone and behind another cut; no second cut is tried after a failure.
        #expect(report.failures.map(\.cuts.count) == [2, 2, 2, 1])
        #expect(report.failures.allSatisfy { $0.violation == "left behind" })
        #expect("\(report)".contains("beforeReply of request 2: left behind"))
    }

    @Test func `A scene that fails by itself says nothing about cuts`() {
        let report = CutSweep().run { _ in CutSweep.Outcome(requests: 3, violation: "always") }
        #expect(report.runs == 1)
        #expect(!report.isComplete)
        #expect(report.failures.count == 1)
    }

    @Test func `A sweep runs no more scenes than allowed`() {
        let report = CutSweep(reach: nil, maximumRuns: 20).run { cuts in
            CutSweep.Outcome(requests: tell(9, cuts).count, violation: nil)
        }
        #expect(report.runs == 20)
        #expect(!report.isComplete)
    }
}
