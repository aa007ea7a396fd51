import DistributedLocks

extension StoreConformance {
    static let tokens = [
        ConformanceCheck(
            "tokens.again",
            "each acquisition of a name has a larger token than the one before, whichever client asks"
        ) { scene in
            var ledger = TokenLedger(scene)
            for number in 0..<10 {
                let claim = scene.claim()
                try ledger.enter(try await scene.take(claim, on: number))
                try await scene.release(claim, on: number)
                try await scene.expectIdle("a released name without waiters is idle", on: number)
            }
        },
        ConformanceCheck("tokens.handOver", "tokens increase in the order in which waiters are granted") { scene in
            var ledger = TokenLedger(scene)
            for token in try await crowd(scene, mode: .exclusive, turns: 5).tokens.all { try ledger.enter(token) }
        },
        ConformanceCheck(
            "tokens.modes",
            "tokens increase across changes of mode, and differ among holders that hold together",
            modes: [.exclusive, .shared, .permit]
        ) { scene in
            var ledger = TokenLedger(scene)
            let rounds: [[LockMode]] = [
                [.exclusive], [.shared, .shared, .shared], [.permit(of: 2), .permit(of: 2)], [.exclusive],
            ]
            for modes in rounds {
                let claims = modes.map { scene.claim($0) }
                for (number, claim) in claims.enumerated() {
                    try ledger.enter(try await scene.take(claim, on: number))
                }
                for (number, claim) in claims.enumerated() { try await scene.release(claim, on: number) }
            }
        },
        ConformanceCheck(
            "tokens.together",
            "waiters that are granted in one step have different tokens, in their order",
            if: .fifo,
            modes: [.exclusive, .shared]
        ) { scene in
            var ledger = TokenLedger(scene)
            let held = scene.claim()
            try ledger.enter(try await scene.take(held))
            let readers = try await scene.queue(6, .shared)
            try await scene.release(held)
            for reader in readers {
                try ledger.enter(try await scene.granted(reader, "readers hold a released name together"))
            }
        },
        ConformanceCheck(
            "tokens.forcedRelease",
            "the holder after a forced release has a larger token",
            if: .forcesRelease
        ) { scene in
            var ledger = TokenLedger(scene)
            for number in 0..<3 {
                try ledger.enter(try await scene.take(scene.claim(), on: number))
                _ = try await scene.client(number + 1).forceRelease(scene.name, from: .any)
            }
        },
        ConformanceCheck(
            "tokens.expiry",
            "the holder after an expired one has a larger token",
            if: .expiring
        ) { scene in
            var ledger = TokenLedger(scene)
            for number in 0..<3 {
                try ledger.enter(try await scene.take(scene.claim(), on: number, ttl: scene.shortTTL))
                try await scene.advance(by: scene.shortTTL + scene.fixture.slack)
            }
        },
    ]
}

/// Tokens of one name in the order in which it was acquired.
struct TokenLedger {
    private let scene: Scene
    private var last: FencingToken?

    init(_ scene: Scene) {
        self.scene = scene
    }

    mutating func enter(_ grant: Grant) throws { try enter(grant.token) }

    mutating func enter(_ token: FencingToken) throws {
        let promise = "a fencing token is larger than that of every earlier grant of the name"
        if let last { try scene.expect(token > last, promise, seen: "\(token) after \(last)") }
        last = token
    }
}
