import DistributedLocks
import Synchronization

/// The sequence in which every store on servers closes. Afterwards the application may shut its event loops down.
package final class StoreShutdown: Sendable {
    /// How long closing waits for the server, and then for the store's tasks.
    static let timeout = Duration.seconds(1)

    private let platform: ClientPlatform
    private let hasBegun = Atomic(false)
    private let done = Latch<Void>()

    package init(on platform: ClientPlatform) { self.platform = platform }

    /// Runs the steps once. Every caller waits for their end, and no cancellation stops them.
    ///
    /// - Parameters:
    ///   - release: Refuses further requests, and releases all claims, within a time limit.
    ///   - disconnect: Closes the connections and the timers, which fails the requests that are left.
    package func run(release: @escaping @Sendable () async -> Void, disconnect: @escaping @Sendable () -> Void) async {
        if !hasBegun.exchange(true, ordering: .relaxed) {
            let (executor, tasks, clock) = (platform.executor, platform.tasks, platform.clock)
            // A loop that the application has shut down too early would never run the task.
            Task.detached(executorPreference: executor.mayShutDown ? nil : executor) { [done] in
                await release()
                disconnect()
                tasks.close()
                // It runs after all that `disconnect` has queued on the loop.
                tasks.start {}
                await tasks.idle.wait(until: clock.now.advanced(by: Self.timeout), on: clock)
                executor.storeClosed()
                done.open(())
            }
        }
        _ = await done.value(for: done.enter())
    }
}
