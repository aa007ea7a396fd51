import DistributedLocks

extension StoreConformance {
    static let pools = [
        ConformanceCheck(
            "pools.crowd",
            "no two holders have the same resource, though their lists differ, and the tokens of each resource increase",
            modes: [.exclusive, .shared]
        ) { scene in
            let (services, gauges) = (scene.services, (0..<3).map { _ in Gauge() })
            let lists = [[0], [0, 1], [2, 1, 0]]
            scene.journal.step = "every waiter gets a resource"
            try await withThrowingTaskGroup(of: Void.self) { group in
                for number in 0..<6 {
                    let pool = try services[number % services.count].pool(scene.name.text, of: lists[number % 3])
                    group.addTask {
                        for _ in 0..<3 {
                            try await pool.withResource { resource, lease in
                                await gauges[resource].visit(with: lease.fencingToken)
                            }
                        }
                    }
                }
                try await group.waitForAll()
            }
            for gauge in gauges {
                try scene.expect(gauge.highest <= 1, "one holder at a time", seen: "\(gauge.highest) at a time")
                let tokens = gauge.tokens.all
                try scene.expect(zip(tokens, tokens.dropFirst()).allSatisfy(<), "tokens increase", seen: "\(tokens)")
            }
            for suffix in ["", ":pool", ":pool:0", ":pool:1", ":pool:2"] {
                // On a busy machine a withdrawal may end in the background.
                try await scene.eventually("nothing is left when all is done") {
                    try await scene.status(of: scene.name(suffix)).isIdle
                }
            }
        },
        ConformanceCheck(
            "pools.order",
            "waiters are served in order by the first resource that becomes free, and a status shows who has which",
            if: .fifo,
            modes: [.exclusive, .shared]
        ) { scene in
            let (services, grants) = (scene.services, Recorder<String>())
            let ends = (0..<5).map { _ in Latch<Void>() }
            try await withThrowingTaskGroup(of: Void.self) { group in
                for (number, end) in ends.enumerated() {
                    let options = LockOptions(ttl: scene.longTTL, label: "\(number)")
                    let pool = try services[number % services.count].pool(
                        scene.name.text,
                        of: ["a", "b"],
                        options: options
                    )
                    group.addTask {
                        try await pool.withResource { resource, _ in
                            grants.add("\(number)\(resource)")
                            try await end.value()
                        }
                    }
                    try await scene.eventually("a request holds a resource, or shows up among the waiters") {
                        guard number >= 2 else { return grants.count > number }
                        return try await services[0].status(of: scene.name).waiters.count == number - 1
                    }
                }
                let status = try await services[0].status(of: scene.name)
                let shown = (status.holders + status.waiters).map { "\($0.holder.label ?? "")\($0.resource ?? "")" }
                try scene.expect(shown.prefix(2).sorted(), is: ["0a", "1b"], "a status shows who has which")
                try scene.expect(Array(shown.dropFirst(2)), is: ["2", "3", "4"], "a status shows the waiters in order")
                for (count, holder) in [(3, 1), (4, 2), (5, 0)] {
                    ends[holder].open(())
                    try await scene.eventually("a free resource goes to a waiter") { grants.count == count }
                }
                try scene.expect(grants.all, is: ["0a", "1b", "2b", "3b", "4a"], "waiters are served in order")
                for end in ends { end.open(()) }
                try await group.waitForAll()
            }
        },
    ]
}
