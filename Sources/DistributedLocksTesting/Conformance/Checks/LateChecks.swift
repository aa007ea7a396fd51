import DistributedLocks

extension StoreConformance {
    /// Slow networks and wrong clocks, in each mode.
    static let late: [ConformanceCheck] = LockMode.Kind.allCases.flatMap { kind in
        [copy(kind), grantDeadline(kind), renewalDeadline(kind), clock(kind)]
    }

    private static func copy(_ kind: LockMode.Kind) -> ConformanceCheck {
        ConformanceCheck(
            "late.copy.\(kind.rawValue)",
            "a request that arrives after its release has returned neither takes nor awaits the lock",
            modes: [kind, .exclusive]
        ) { scene in
            let network = try slowNetwork(scene)
            for isHeld in [false, true] {
                let held = scene.claim(of: try scene.name("/\(isHeld)"))
                if isHeld { try await scene.take(held, on: 1) }
                try await network.holdRequests()
                let attempt = scene.begin(scene.claim(mode(kind), of: held.name))
                try await scene.observe()
                attempt.cancel()
                try await network.cut()
                scene.journal.step = "a cancelled request ends"
                _ = await attempt.end()
                try await scene.withdraw(attempt)
                try await network.deliver()
                try await scene.observe()
                let status = try await scene.status(1, of: held.name)
                try scene.expect(
                    !(status.holders + status.waiters).contains { $0.owner == attempt.claim.owner },
                    "a late copy of a request that was released is refused",
                    seen: status.summary
                )
                if isHeld { try await scene.release(held, on: 1) }
                let promise = "a late copy of a request that was released is in no request's way"
                try await scene.takeAtOnce(scene.claim(of: held.name), on: 1, promise)
            }
        }
    }

    private static func grantDeadline(_ kind: LockMode.Kind) -> ConformanceCheck {
        ConformanceCheck(
            "late.grant.\(kind.rawValue)",
            "a grant counts from the moment before its request was sent, however late the reply arrives",
            if: .expiring,
            modes: [kind]
        ) { scene in
            let network = try slowNetwork(scene)
            let term = LeaseTerm(ttl: scene.shortTTL)
            try await scene.withinLease {
                try await network.holdReplies()
                let attempt = scene.begin(scene.claim(mode(kind)), ttl: term.ttl)
                try await scene.observe()
                try await scene.advance(by: term.ttl / 2)
                try await network.deliver()
                let grant = try await scene.granted(attempt, "a claim that no holder is in the way of is granted")
                try await expect(grant.validity, within: term, scene)
            }
        }
    }

    private static func renewalDeadline(_ kind: LockMode.Kind) -> ConformanceCheck {
        ConformanceCheck(
            "late.renewal.\(kind.rawValue)",
            "a renewal counts from the moment before it was sent, however late the reply arrives",
            if: .expiring,
            modes: [kind]
        ) { scene in
            let network = try slowNetwork(scene)
            let term = LeaseTerm(ttl: scene.shortTTL)
            try await scene.withinLease {
                let held = scene.claim(mode(kind))
                try await scene.take(held, ttl: term.ttl)
                try await network.holdReplies()
                async let answers = scene.renew(held, ttl: term.ttl)
                try await scene.observe()
                try await scene.advance(by: term.ttl / 2)
                try await network.deliver()
                // A store that does not wait for so long says that it does not know.
                for case .confirmed(let validity) in await answers { try await expect(validity, within: term, scene) }
            }
        }
    }

    private static func clock(_ kind: LockMode.Kind) -> ConformanceCheck {
        ConformanceCheck(
            "late.clock.\(kind.rawValue)",
            "tokens increase although the clock of the backend is set back",
            modes: [kind, .exclusive]
        ) { scene in
            guard let setClockBack = scene.fixture.setClockBack else {
                throw Skip(reason: "the fixture cannot set the backend's clock back")
            }
            var ledger = TokenLedger(scene)
            for number in 0..<3 {
                let first = scene.claim(mode(kind))
                try ledger.enter(try await scene.take(first, on: number))
                let waiter = try await scene.queue(scene.claim(), on: number)
                try await setClockBack(.seconds(3_600))
                try await scene.release(first, on: number)
                try ledger.enter(try await scene.granted(waiter, "a released lock goes to the next waiter"))
                try await setClockBack(.seconds(3_600))
                try await scene.release(waiter.claim, on: number)
            }
        }
    }

    private static func slowNetwork(_ scene: Scene) throws -> any FixtureNetwork {
        guard let network = scene.fixture.network else {
            throw Skip(reason: "the fixture has no network that can be held up")
        }
        return network
    }

    /// A mode of a kind.
    static func mode(_ kind: LockMode.Kind) -> LockMode {
        switch kind {
        case .exclusive: .exclusive
        case .shared: .shared
        case .permit: .permit(of: 2)
        }
    }
}
