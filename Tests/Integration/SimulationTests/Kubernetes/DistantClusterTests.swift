import DistributedLocksTesting
import NetworkTestSupport
import TestSupport
import Testing

@testable import DistributedLocks
@testable import KubernetesFake

/// A round trip takes 150 ms.
@Suite(.ownThread) struct DistantClusterTests {
    private func makeSimulation(for time: Duration, processes: Int = 2) -> KubernetesSimulation {
        var conditions = KubernetesConditions(storm: time)
        conditions.processes = processes
        let simulation = KubernetesSimulation(script: conditions)
        simulation.latency = .milliseconds(75) ... .milliseconds(75)
        return simulation
    }

    @Test func `A hand-over opens no connection`() {
        let simulation = makeSimulation(for: .seconds(10))
        let holds = ScriptedHolds(capacity: 1)
        var writers: Set<Int> = []
        simulation.after(.zero) {
            simulation.cluster.onResponse = { connection, request, _ in
                if request.isWrite { writers.insert(connection) }
            }
        }
        simulation.at(.zero, 0) { holds.start(.exclusive, in: $0, for: .seconds(3)) }
        simulation.at(.seconds(1), 1) { holds.start(.exclusive, in: $0, for: .seconds(1)) }
        simulation.run()
        #expect(simulation.violation == nil)
        #expect(holds.completed == [0, 1])
        #expect(writers.count == 2)
    }

    @Test func `Thirty jobs that start together are all recorded`() {
        let simulation = makeSimulation(for: .seconds(180), processes: 30)
        let failures = Recorder<String?>()
        let queuedWriters = Recorder<Int>()
        for number in 0..<30 {
            simulation.at(.zero, number) { process in
                let service = process.service
                Task(executorPreference: process.threads) {
                    let start = service.clock.now.advanced(by: .seconds(30))
                    let lease = try await service.readWriteLock("jobs", options: LockOptions(ttl: longLease)).read
                        .acquire()
                    try await service.clock.sleep(until: start)
                    let recorder = HoldRecorder(LeaseGroup(leases: [lease]), of: service)
                    _ = await recorder.begin()
                    queuedWriters.add(try await service.status(of: "jobs:dlock-history").waiters.count)
                    await lease.release()
                    failures.add(await recorder.end(.ended(code: 0)).map { "\($0)" })
                }
            }
        }
        simulation.run()
        #expect(simulation.violation == nil)
        #expect(failures.all == Array(repeating: nil, count: 30))
        #expect(queuedWriters.all.max() == 0)
    }

    /// With four requests in flight they would take at least 33 s.
    @Test func `One client takes 300 new locks in 20 s, and keeps them`() {
        let simulation = makeSimulation(for: .seconds(45))
        let errors = Recorder<LockError?>()
        simulation.at(.zero, 0) { process in
            let service = process.service
            for number in 0..<300 {
                Task(executorPreference: process.threads) {
                    let start = service.clock.now
                    let error = await LockError.thrown {
                        try await service.withLock("many-\(number)", timeout: .seconds(20)) {
                            try await service.clock.sleep(until: start.advanced(by: .seconds(40)))
                        }
                    }
                    errors.add(error)
                }
            }
        }
        simulation.run()
        #expect(simulation.violation == nil)
        #expect(errors.count == 300)
        #expect(errors.all.compactMap(\.self) == [])
    }
}
