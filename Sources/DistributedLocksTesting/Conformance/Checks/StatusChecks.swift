import DistributedLocks

extension StoreConformance {
    static let status = [
        ConformanceCheck("status.idle", "a name without holders and waiters has an empty status", modes: []) { scene in
            let status = try await scene.status()
            try scene.expect(status.name, is: scene.name, "the status is that of the name")
            try await scene.expectIdle("a name that was never used is idle")
            try await scene.expectIdle("reading a status leaves nothing behind")
        },
        ConformanceCheck(
            "status.holder",
            "the status shows every client the holders of a name, with mode, owner and token",
            modes: []
        ) { scene in
            for kind in LockMode.Kind.allCases where scene.capabilities.modes.contains(kind) {
                let claim = scene.claim(mode(kind))
                let grant = try await scene.take(claim)
                for client in scene.clients.indices {
                    try await scene.eventually("every client sees the holder") {
                        try await scene.client(client).status(of: scene.name).holders.count == 1
                    }
                    let holders = try await scene.status(client).holders
                    for holder in holders {
                        try expect(holder, is: claim, scene)
                        try scene.expect(holder.token, is: grant.token, "the status shows the holder's token")
                        try scene.expect(
                            (holder.remaining != nil) == scene.capabilities.expires,
                            "the status says how long a lease lasts, if it expires",
                            seen: "\(String(describing: holder.remaining))"
                        )
                    }
                }
                try await scene.release(claim)
                try await scene.expectIdle("a released name is idle")
            }
        },
        ConformanceCheck("status.waiters", "the status shows the waiters in their order", if: .fifo) { scene in
            try await scene.take(scene.claim())
            let waiters = try await scene.queue(5, .exclusive)
            for client in scene.clients.indices {
                try await scene.eventually("every client sees all waiters") {
                    try await scene.client(client).status(of: scene.name).waiters.count == waiters.count
                }
                let seen = try await scene.status(client).waiters
                try scene.expect(
                    seen.map(\.owner) == waiters.map { Optional($0.claim.owner) },
                    "the status shows waiters in the order in which they came",
                    seen: "another order"
                )
                for (participant, waiter) in zip(seen, waiters) { try expect(participant, is: waiter.claim, scene) }
                try scene.expect(seen.compactMap(\.token), is: [], "a waiter has no token")
            }
        },
        ConformanceCheck(
            "status.times",
            "since when a claim waits and since when it holds are two times, and a waiter has only the first",
            if: .fifo
        ) { scene in
            // Checks the times in the status. All clocks are those of one machine here.
            let held = try await scene.hold()
            let waiter = try await scene.queue(scene.claim(), on: 1)
            let asked = waiter.request.holder.waitingSince
            let waiting = try await scene.status().waiters.first?.holder
            try scene.expect(waiting?.heldSince, is: nil, "a waiter has not held since any time")
            try expectTime(waiting?.waitingSince, of: asked, scene)
            // The time of joining the queue must differ from the time of the grant, on every clock that a store may
            // use.
            try await scene.observe()
            if scene.fixture.pass != nil { try await scene.advance(by: scene.fixture.observation) }
            try await scene.release(held)
            try await scene.granted(waiter, "a released lock goes to the next waiter")
            let holding = try await scene.status().holders.first?.holder
            if holding?.waitingSince != nil { try expectTime(holding?.waitingSince, of: asked, scene) }
            guard let heldSince = holding?.heldSince, let asked else { return }
            let waited = Duration.microseconds(heldSince.microseconds - asked.microseconds)
            try scene.expect(
                waited >= scene.fixture.observation / 2,
                "a holder that has waited holds since its grant, not since it joined the queue",
                seen: "it holds since \(waited) after it has begun to wait"
            )
        },
        ConformanceCheck(
            "status.tellsWaiters",
            "a waiter gets one report of the contention when its request is queued; no other caller gets one",
            if: .fifo
        ) { scene in
            let reports = Recorder<Contention>()
            let held = scene.claim()
            let holder = scene.begin(held, onQueued: reports.add)
            try await scene.granted(holder, "a free name is granted")
            _ = await scene.begin(scene.claim(), on: 1, waitLimit: .none, onQueued: reports.add).end()
            try await scene.observe()
            try scene.expect(reports.all.isEmpty, "a caller that does not wait gets no report", seen: "\(reports.all)")
            _ = try await scene.queue(scene.claim(), on: 1)
            let waiter = scene.begin(scene.claim(), on: 2, onQueued: reports.add)
            try await scene.eventually("the report names the holders") { !reports.all.isEmpty }
            try scene.expectWaiting(waiter)
            let status = try await scene.status(2)
            try scene.expect(
                status.waiters.contains { $0.owner == waiter.claim.owner },
                "a waiter gets the report when its request is queued",
                seen: "\(status.waiters.count) waiters, and not this one"
            )
            try await scene.release(held)
            try await scene.observe()
            try scene.expect(
                reports.all.count == 1 && reports.all[0].holders.map(\.label) == [scene.holder(of: held).label]
                    && reports.all[0].ahead == 1,
                "a waiter gets one report of the contention",
                seen: "\(reports.all)"
            )
        },
        ConformanceCheck(
            "status.label",
            "the status shows the whole label of a holder, as long as the capabilities allow",
            modes: []
        ) { scene in
            let claim = scene.claim()
            var request = scene.request(claim)
            var label = String(repeating: "ü 7%:", count: scene.capabilities.maximumLabelLength / 6 + 1)
            while label.utf8.count > scene.capabilities.maximumLabelLength { label.removeLast() }
            var labelled = request.holder
            labelled.label = label
            request.requester = Requester(labelled)
            let attempt = PendingAcquire(request, on: scene.client(0))
            scene.remember(attempt)
            try await scene.granted(attempt, "a claim with a long label is granted")
            let seen = try await scene.status(1).holders.first?.holder.label
            try scene.expect(seen == label, "the label is shown as it was given", seen: "\(seen ?? "none")")
        },
        ConformanceCheck(
            "status.changes",
            "readers of a status get a signal for the next change of the holders, also if their own client makes it",
            if: .signalsChanges
        ) { scene in
            let promise = "readers of a status get a signal when the holders change"
            func observe(_ count: Int) async throws -> [ChangeSignal] {
                var signals: [ChangeSignal] = []
                for client in scene.clients {
                    signals.append(ChangeSignal())
                    let status = try await client.status(of: scene.name, raising: signals[signals.count - 1])
                    try scene.expect(status.holders.count, is: count, "the number of holders is the latest")
                }
                return signals
            }
            for _ in 0..<2 {
                var signals = try await observe(0)
                let claim = try await scene.hold(on: 1)
                try await scene.eventually(promise) { signals.allSatisfy(\.isRaised) }
                signals = try await observe(1)
                try await scene.release(claim, on: 1)
                try await scene.eventually(promise) { signals.allSatisfy(\.isRaised) }
            }
        },
        ConformanceCheck(
            "status.list",
            "the list shows all names in use, byte by byte and in byte order, and no others",
            if: .listsNames
        ) { scene in
            let names = try similarNames(scene)
            for (number, name) in names.enumerated() {
                try await scene.takeAtOnce(scene.claim(of: name), on: number, "similar names can be held side by side")
            }
            for client in scene.clients.indices {
                scene.journal.step = "names can be listed"
                let list = try await scene.client(client).list()
                let seen = list.map(\.name).filter { $0.text.contains(scene.prefix) }
                try scene.expect(
                    seen == names.sorted(),
                    "the list shows all names in byte order",
                    seen: "\(seen.count) names for \(names.count), \(Set(names).subtracting(seen).map(quoted)) missing"
                )
                try scene.expect(list.allSatisfy { !$0.isIdle }, "the list shows no idle names", seen: "some")
            }
            for attempt in scene.begun { _ = try await attempt.client.release(attempt.claim) }
            let rest = try await scene.client(0).list().map(\.name).filter { $0.text.contains(scene.prefix) }
            try scene.expect(rest.isEmpty, "the list does not show released names", seen: "\(rest.map(quoted))")
        },
        ConformanceCheck(
            "status.listRefused",
            "a store that cannot list names says so",
            if: .cannotListNames,
            modes: []
        ) { scene in
            try await scene.expectUnsupported("list()") { try await $0.list() }
        },
    ]

    /// To the millisecond, which is the precision of stores.
    private static func expectTime(_ seen: UnixTime?, of asked: UnixTime?, _ scene: Scene) throws {
        let difference = seen.flatMap { seen in asked.map { abs(seen.microseconds - $0.microseconds) } }
        try scene.expect(
            difference.map { $0 < 1_000 } ?? false,
            "a waiter waits since the time that its request says",
            seen: "\(seen.map(\.description) ?? "nothing") for \(asked.map(\.description) ?? "nothing")"
        )
    }

    private static func expect(_ participant: LockStatus.Participant, is claim: LockClaim, _ scene: Scene) throws {
        let holder = scene.holder(of: claim)
        try scene.expect(
            participant.owner == claim.owner && participant.mode == claim.mode,
            "the status shows owner and mode",
            seen: "\(participant.mode) of \(participant.owner.map(\.description) ?? "no owner")"
        )
        try scene.expect(
            participant.holder.host == holder.host && participant.holder.processID == holder.processID
                && participant.holder.label == holder.label,
            "the status shows the host, process and label of the requesting client",
            seen: "\(participant.holder)"
        )
    }
}
