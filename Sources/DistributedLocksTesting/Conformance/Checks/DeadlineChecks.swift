import DistributedLocks

extension StoreConformance {
    static let deadlines = [
        ConformanceCheck(
            "deadlines.none",
            "a request that does not wait is answered at once, with the holders, and leaves nothing"
        ) { scene in
            let held = try await scene.hold()
            let result = await scene.attempt(scene.claim(), on: 1)
            try expectContention(result, held: held, ahead: 0, scene)
            let waiters = try await scene.status(1).waiters.count
            try scene.expect(waiters == 0, "a request that does not wait does not queue", seen: "\(waiters) waiters")
        },
        ConformanceCheck("deadlines.past", "a request whose deadline is past does not wait") { scene in
            let held = try await scene.hold()
            for age in [Duration.zero, .milliseconds(1), .seconds(1)] {
                let deadline = scene.clock.now.advanced(by: .zero - age)
                let attempt = scene.begin(scene.claim(), on: 1, waitLimit: .until(deadline))
                scene.journal.step = "a request whose deadline is past is answered at once"
                try expectContention(await attempt.end(), held: held, ahead: 0, scene)
            }
            try await scene.release(held)
            try await scene.expectIdle("nothing is left of a request that timed out")
        },
        ConformanceCheck(
            "deadlines.passes",
            "a wait ends at its deadline, not before and not much later, and leaves nothing"
        ) { scene in
            let held = try await scene.hold()
            let clock = scene.clock
            let wait = scene.scaled(.milliseconds(200))
            let deadline = clock.now.advanced(by: wait)
            let ends = Recorder<LeaseClock.Instant>()
            let pacer = Task {
                try await clock.sleep(until: deadline)
                _ = try await scene.client(2).status(of: scene.name)
                return deadline.duration(to: clock.now)
            }
            let limit = WaitLimit.until(deadline)
            let waiter = scene.begin(scene.claim(), on: 1, waitLimit: limit, onEnd: { _ in ends.add(clock.now) })
            try await scene.advance(by: wait * 0.9)
            try await scene.observe()
            let rest = clock.now.duration(to: deadline)
            if rest > .zero { try await scene.advance(by: rest) }
            scene.journal.step = "a wait ends at its deadline"
            try expectContention(await waiter.end(), held: held, ahead: 0, scene)
            // A delay that affects every process on this machine does not count against the store.
            let allowance = try await pacer.value * 2 + scene.fixture.slack
            for late in ends.all.map({ deadline.duration(to: $0) }) {
                try scene.expect(
                    late >= .zero && late <= allowance,
                    "a wait ends at its deadline",
                    seen: late < .zero ? "\(.zero - late) too early" : "\(late) too late"
                )
            }
            let waiters = try await scene.status(1).waiters.count
            try scene.expect(
                waiters == 0,
                "nothing is left of a request that timed out",
                seen: "\(waiters) waiters"
            )
            try await scene.release(held)
            try await scene.expectIdle("a name goes to no waiter that has given up")
        },
        ConformanceCheck(
            "deadlines.ahead",
            "a request that timed out says how many were ahead of it",
            if: .fifo
        ) { scene in
            let held = try await scene.hold()
            _ = try await scene.queue(3, .exclusive)
            let wait = scene.scaled(.milliseconds(200))
            let deadline = scene.clock.now.advanced(by: wait)
            let last = try await scene.before(deadline) {
                try await scene.queue(scene.claim(), on: 3, waitLimit: .until(deadline))
            }
            try await scene.advance(by: wait)
            scene.journal.step = "a wait ends at its deadline"
            try expectContention(await last.end(), held: held, ahead: 3, scene)
        },
        ConformanceCheck(
            "deadlines.granted",
            "a claim that was granted in time stays held after the deadline of its wait"
        ) { scene in
            let held = try await scene.hold()
            let wait = scene.scaled(scene.fixture.slack)
            let deadline = scene.clock.now.advanced(by: wait)
            let waiter = try await scene.before(deadline) {
                let waiter = try await scene.queue(scene.claim(), on: 1, waitLimit: .until(deadline))
                try await scene.release(held)
                try await scene.granted(waiter, "a released lock goes to the next waiter")
                return waiter
            }
            try await scene.advance(by: wait * 2)
            try await scene.expectHolders([waiter.claim], "the deadline of a wait does not end its grant")
        },
        ConformanceCheck(
            "deadlines.passesTurn",
            "when a waiter times out, the waiters that it blocked have their turn",
            if: .fifo,
            modes: [.exclusive, .shared]
        ) { scene in
            try await scene.take(scene.claim(.shared))
            let wait = scene.scaled(.milliseconds(200))
            let deadline = scene.clock.now.advanced(by: wait)
            let (writer, reader) = try await scene.before(deadline) {
                let writer = try await scene.queue(scene.claim(), on: 1, waitLimit: .until(deadline))
                return (writer, try await scene.queue(scene.claim(.shared), on: 2))
            }
            try await scene.advance(by: wait)
            scene.journal.step = "a wait ends at its deadline"
            let result = await writer.end()
            try scene.repeatIfUnanswered(result)
            try scene.expect(result.contention != nil, "a wait ends at its deadline", seen: result.summary)
            try await scene.granted(reader, "a reader does not wait for a writer that has given up")
        },
    ]

    /// The answer must be "unavailable", and its holders and number of waiters must be right.
    private static func expectContention(
        _ result: Result<Acquisition, any Error>,
        held: LockClaim,
        ahead: Int,
        _ scene: Scene
    ) throws {
        try scene.repeatIfUnanswered(result)
        guard let contention = result.contention else {
            throw scene.failure("the answer is \"unavailable\"", seen: result.summary)
        }
        let labels = contention.holders.map(\.label)
        try scene.expect(
            labels.isEmpty || labels == [scene.holder(of: held).label],
            "the answer \"unavailable\" names the holders",
            seen: "\(contention.holders)"
        )
        let mayBeUnknown = scene.capabilities.ordering != .fifo
        try scene.expect(
            contention.ahead == ahead || (mayBeUnknown && contention.ahead == nil),
            "the answer \"unavailable\" says how many are ahead: \(ahead)",
            seen: "\(contention.ahead.map(String.init) ?? "nothing")"
        )
    }
}
