import DistributedLocks
import DistributedLocksTesting
import Testing

@testable import ZooKeeperLocks

@Suite struct SessionProofRandomTests {
    private static let seeds: Range<UInt64> = 0..<250

    /// Whatever stands still, and for however long.
    private static let worst = SessionEnsemble.Weather(
        delay: 60_000,
        clientStall: 900_000,
        leaderwardStall: 900_000,
        followerwardStall: 900_000
    )

    @Test func `Three requests make it certain, however slow everything is`() {
        var useful = 0
        for seed in Self.seeds {
            var ensemble = SessionEnsemble(seed: seed, Self.worst)
            ensemble.run()
            let certain = ensemble.rules.certain
            #expect(certain + SessionEnsemble.timeout <= ensemble.end, "seed \(seed)")
            if certain > 0 { useful += 1 }
        }
        #expect(useful > 10)
    }

    @Test(arguments: [
        SessionEnsemble.Weather(),
        SessionEnsemble.Weather(delay: 60_000, clientStall: 900_000),
        SessionEnsemble.Weather(leaderwardStall: 900_000),
        SessionEnsemble.Weather(followerwardStall: 250_000),
        SessionEnsemble.Weather(clientStall: 900_000, leaderwardStall: 900_000, followerwardStall: 100_000),
    ])
    func `A session lives until its deadline, unless the leader's word stands still for long`(
        _ weather: SessionEnsemble.Weather
    ) {
        var useful = 0
        for seed in Self.seeds {
            var ensemble = SessionEnsemble(seed: seed, weather)
            ensemble.run()
            let end = LeaseClock.Instant(offset: .microseconds(ensemble.end))
            #expect(ensemble.proof.deadline <= end, "seed \(seed)")
            if ensemble.proof.deadline > ensemble.rules.deadline(0) { useful += 1 }
        }
        #expect(useful > 50)
    }

    @Test func `Nothing is claimed that the rules do not give`() {
        for seed in Self.seeds {
            for weather in [SessionEnsemble.Weather(), Self.worst] {
                var ensemble = SessionEnsemble(seed: seed, weather)
                ensemble.run()
                #expect(ensemble.proof.deadline <= ensemble.rules.deadline(ensemble.rules.likely), "seed \(seed)")
            }
        }
    }

    @Test func `Nearly everything is claimed that the rules give, while all is well`() {
        let slack = Duration.microseconds(SessionEnsemble.timeout / 64)
        for seed in Self.seeds {
            var ensemble = SessionEnsemble(seed: seed, SessionEnsemble.Weather())
            ensemble.run()
            let given = ensemble.rules.deadline(ensemble.rules.likely)
            #expect(ensemble.proof.deadline.advanced(by: slack) >= given, "seed \(seed)")
        }
    }
}
