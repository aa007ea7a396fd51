import DistributedLocks
import LinuxTestSupport
import RedisLocks
import TestSupport
import Workload

extension ChaosOptions {
    /// Asks for each lock once more, without waiting.
    ///
    /// A waiter may have been killed, or the server may have refused its withdrawal until its process ended. Its entry
    /// counts for nothing, but stays until the next request or the expiry of the queue.
    func askForEachLock(at url: String) async throws {
        try await closing(LockService.quiet(try RedisStore(RedisConfiguration(url: url), logger: .quiet))) { service in
            for name in allNames + Workload.names { try await service.lock(name).tryAcquire()?.release() }
        }
    }
}
