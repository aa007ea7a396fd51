import Dispatch
import DistributedLocks
import DistributedLocksTesting
import LockStores
import Workload

/// Drives the `Workload` in a chaos run. From time to time it closes the service under its calls, and opens another.
struct WorkloadProbe {
    let url: String
    let configuration: LockConfiguration
    let seed: UInt64

    /// Runs until it is cancelled. If a call never ends, neither does this process, and the chaos run reports that.
    func run() async throws {
        var (random, number) = (SeededGenerator(seed: ~seed), 0)
        while !Task.isCancelled {
            number += 1
            let service = try LockService(url: url, configuration: configuration)
            let workload = Workload(
                service,
                process: "\(seed).\(number)",
                .init(lease: configuration.ttl),
                now: { Int64(DispatchTime.now().uptimeNanoseconds) }
            ) {
                Output.say("workload \((try? $0.line) ?? "")")
            }
            for _ in 0..<Int.random(in: 1...100, using: &random) where !Task.isCancelled {
                workload.step(seed: random.next(), limit: 3)
                let pause = Bool.random(using: &random) ? 2_000 : 600_000
                try? await Task.sleep(for: .microseconds(Int.random(in: 0...pause, using: &random)))
            }
            if Task.isCancelled {
                workload.shutDown()
            } else if Bool.random(using: &random) {
                await workload.failServiceGroup()
            } else {
                await workload.close()
            }
            try await Task { while !workload.pending.isEmpty { try await Task.sleep(for: .milliseconds(50)) } }.value
            await workload.close()
        }
    }
}
