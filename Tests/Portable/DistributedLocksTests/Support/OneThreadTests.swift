import COneThread
import DistributedLocks
import DistributedLocksTesting
import Foundation
import Testing

/// The tests with a manual clock rely on this.
@Suite(.enabled(if: dlock_has_one_thread(), "needs DLOCK_ONE_THREAD")) struct OneThreadTests {
    @Test(arguments: [TaskPriority.high, .medium, .low])
    func `The time does not move while the system holds up a task`(_ priority: TaskPriority) async throws {
        let clock = ManualClock()
        let task = Task.detached(priority: priority) {
            usleep(50_000)
            return clock.now
        }
        await clock.advance(by: .seconds(1))
        #expect(await task.value.offset == .zero)
    }
}
