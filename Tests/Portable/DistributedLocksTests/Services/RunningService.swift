import DistributedLocksTesting
import ServiceLifecycle
import ServiceLifecycleTestKit

@testable import DistributedLocks

/// A service in a task of its own.
struct RunningService {
    enum End: Equatable {
        case returned
        case threw(LockError?)
    }

    private let task: Task<Void, Never>
    private let trigger: GracefulShutdownTestTrigger
    private let ends: Recorder<End>
    private let clock: ManualClock

    /// Returns when the service has got as far as it can without time.
    init(_ service: some Service, on clock: ManualClock) async throws {
        let started = Latch<GracefulShutdownTestTrigger>()
        let ends = Recorder<End>()
        task = Task {
            await testGracefulShutdown { trigger in
                started.open(trigger)
                do {
                    try await service.run()
                    ends.add(.returned)
                } catch {
                    ends.add(.threw(error as? LockError))
                }
            }
        }
        self.ends = ends
        self.clock = clock
        trigger = try await started.value()
        await clock.advance(by: .zero)
    }

    /// How the service ends while no time passes; `nil` if it continues.
    var end: End? {
        get async {
            await clock.advance(by: .zero)
            return ends.all.first
        }
    }

    func shutDown() async -> End? {
        trigger.triggerGracefulShutdown()
        return await end
    }

    func cancel() async -> End? {
        task.cancel()
        return await end
    }
}
