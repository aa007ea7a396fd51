import DistributedLocks

extension StoreConformance {
    static let forcedRelease = [
        ConformanceCheck(
            "forcedRelease.handsOn",
            "a forced release names the holders, and hands the name to the next waiter",
            if: .forcesRelease
        ) { scene in
            let held = scene.claim()
            let grant = try await scene.take(held)
            let first = try await scene.queue(scene.claim(), on: 1)
            let second = try await scene.queue(scene.claim(), on: 2)
            try await force(scene, on: 2, cutsOff: [held])
            if scene.capabilities.ordering == .fifo {
                let next = try await scene.granted(first, "a forced release hands the name to the next waiter")
                try scene.expect(
                    next.token > grant.token,
                    "tokens increase",
                    seen: "\(next.token) after \(grant.token)"
                )
                try await scene.expectHolders([first.claim], "a forced release cuts off the holder, not the waiters")
                try scene.expectWaiting(second)
            } else {
                try await scene.eventually("a forced release hands the name to the next waiter") {
                    first.result != nil || second.result != nil
                }
            }
        },
        ConformanceCheck(
            "forcedRelease.allHolders",
            "a forced release ends the claims of all holders",
            if: .forcesRelease,
            modes: [.shared]
        ) { scene in
            let readers = try await scene.hold(3, .shared)
            try await force(scene, on: 0, cutsOff: readers)
            try await scene.expectIdle("no claim holds a name after its forced release")
        },
        ConformanceCheck(
            "forcedRelease.old",
            "a claim that was ended by force cannot disturb the next holder",
            if: .forcesRelease
        ) { scene in
            let old = try await scene.hold()
            try await force(scene, on: 1, cutsOff: [old])
            let next = try await scene.hold(on: 1)
            if scene.capabilities.expires { try await expectRefusal(of: old, scene) }
            let outcome = try await scene.client(0).release(old)
            try scene.expect(outcome, is: .notFound, "a claim that was ended by force cannot be released")
            let promise = "the owner of a claim that was ended by force cannot release the next claim"
            try await scene.expectHolders([next], promise)
        },
        ConformanceCheck(
            "forcedRelease.idle",
            "a forced release of a free name does nothing",
            if: .forcesRelease,
            modes: []
        ) { scene in
            let conditions: [HolderCondition] = [
                .any, .owner(scene.claim().owner), .token(FencingToken(rawValue: 1)),
            ]
            for condition in conditions { try await force(scene, on: 0, from: condition, cutsOff: []) }
            try await scene.expectIdle("a forced release of nothing leaves nothing")
        },
        ConformanceCheck(
            "forcedRelease.condition",
            "a forced release from an owner or a token cuts off that holder, and no other one",
            if: .forcesRelease
        ) { scene in
            let held = scene.claim()
            let grant = try await scene.take(held)
            let waiter = try await scene.queue(scene.claim(), on: 1)
            let others: [HolderCondition] = [
                .owner(waiter.claim.owner), .owner(scene.claim().owner),
                .token(FencingToken(rawValue: grant.token.rawValue + 1)), .token(FencingToken(rawValue: 0)),
            ]
            for condition in others {
                try await expectBusy(scene, from: condition, heldBy: held)
                try scene.expectWaiting(waiter)
            }
            try await scene.expectHolders([held], "a forced release from another holder changes nothing")
            try await force(scene, on: 2, from: .owner(held.owner), cutsOff: [held])
            let next = try await scene.granted(waiter, "a forced release hands the name to the next waiter")
            try await expectBusy(scene, from: .token(grant.token), heldBy: waiter.claim)
            try await force(scene, on: 0, from: .token(next.token), cutsOff: [waiter.claim])
            try await scene.expectIdle("no claim holds a name after its forced release")
        },
        ConformanceCheck(
            "forcedRelease.oneOfMany",
            "a forced release from an owner or a token leaves the other holders alone",
            if: .forcesRelease,
            modes: [.shared]
        ) { scene in
            let readers = (0..<4).map { _ in scene.claim(.shared) }
            var grants: [Grant] = []
            for (number, reader) in readers.enumerated() { grants.append(try await scene.take(reader, on: number)) }
            try await force(scene, on: 0, from: .token(grants[1].token), cutsOff: [readers[1]])
            try await force(scene, on: 1, from: .owner(readers[2].owner), cutsOff: [readers[2]])
            try await scene.expectHolders([readers[0], readers[3]], "a condition means one holder")
        },
        ConformanceCheck(
            "forcedRelease.signal",
            "a forced release signals the loss to its holder, with the reason \"revoked\", and to no other holder",
            if: .forcesRelease,
            .signalsLoss
        ) { scene in
            let held = scene.claim()
            let grant = try await scene.take(held)
            let heard = losses(of: grant)
            let bystander = losses(of: try await scene.take(scene.claim(of: scene.name("/other"))))
            let waiter = try await scene.queue(scene.claim(), on: 1)
            try scene.expect(
                grant.lossSignal != nil,
                "a store that signals losses gives each grant a signal",
                seen: "none"
            )
            try await force(scene, on: 1, cutsOff: [held])
            try await scene.eventually("the holder gets the signal") { heard.count > 0 }
            let next = losses(of: try await scene.granted(waiter, "a forced release hands the name to the next waiter"))
            try await scene.observe()
            try scene.expect(heard.all, is: [.revoked], "the loss is signalled once, as revoked")
            try scene.expect(bystander.all + next.all, is: [], "no other holder gets a signal")
        },
        ConformanceCheck(
            "forcedRelease.refused",
            "a store that has no forced release says so",
            if: .cannotForceRelease,
            modes: []
        ) { scene in
            try await scene.expectUnsupported("forceRelease(_:)") { try await $0.forceRelease(scene.name, from: .any) }
        },
    ]

    private static func expectBusy(_ scene: Scene, from condition: HolderCondition, heldBy claim: LockClaim)
        async throws
    {
        let promise =
            "a forced release from an owner that does not hold the name throws LockError.busy, with the holders"
        scene.journal.step = promise
        do {
            let holders = try await scene.client(1).forceRelease(scene.name, from: condition)
            throw scene.failure(promise, seen: "\(holders.count) holders cut off")
        } catch LockError.busy(_, let contention) {
            let labels = contention.holders.map(\.label)
            try scene.expect(labels == [scene.holder(of: claim).label], promise, seen: "\(contention.holders)")
        }
    }

    private static func force(
        _ scene: Scene,
        on client: Int,
        from condition: HolderCondition = .any,
        cutsOff claims: [LockClaim]
    ) async throws {
        scene.journal.step = "a forced release is answered"
        let holders = try await scene.client(client).forceRelease(scene.name, from: condition)
        let wanted = Set(claims.map { scene.holder(of: $0).label })
        try scene.expect(
            Set(holders.map(\.label)) == wanted && holders.count == claims.count,
            "a forced release names the holders",
            seen: "\(holders)"
        )
    }

    /// Records the losses that a grant's signal reports.
    private static func losses(of grant: Grant) -> Recorder<LossReason> {
        let heard = Recorder<LossReason>()
        grant.lossSignal?.listen { heard.add($0) }
        return heard
    }
}
