import DistributedLocks

extension StoreConformance {
    static let session = [
        ConformanceCheck(
            "session.validity",
            "a grant is valid until a deadline within the session timeout, which moves on while the store lives",
            if: .lastsWithSession
        ) { scene in
            let claim = scene.claim()
            var deadline = deadline(try await scene.take(claim, ttl: .milliseconds(1)).validity)
            for _ in 0..<3 {
                let now = scene.clock.now
                let latest = now.advanced(by: try timeout(scene))
                try scene.expect(deadline > now, "a claim that is held counts for a while", seen: "no more")
                try scene.expect(
                    deadline <= latest,
                    "a grant is valid for at most the session timeout",
                    seen: "\(latest.duration(to: deadline)) more"
                )
                let last = deadline
                try await scene.eventually("a renewal moves the deadline on") {
                    try await scene.advance(by: .milliseconds(20))
                    let answers = await scene.renew(claim, ttl: .milliseconds(1))
                    guard case .confirmed(.until(let later)) = answers.first else { return false }
                    deadline = later
                    return later > last
                }
            }
            try await scene.expectHolders([claim], "no requested time to live ends a claim")
        },
        ConformanceCheck(
            "session.neverResurrects",
            "a claim that was released cannot be renewed",
            if: .lastsWithSession
        ) { scene in
            let claim = try await scene.hold()
            try await scene.release(claim)
            try await expectRefusal(of: claim, scene)
            try await scene.expectIdle("a renewal takes nothing")
        },
    ]

    private static func timeout(_ scene: Scene) throws -> Duration {
        guard case .session(let timeout) = scene.capabilities.lifetime else {
            throw Skip(reason: "the store's claims do not end with a session")
        }
        return timeout
    }
}
