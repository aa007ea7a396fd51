import DistributedLocks
import RedisLocks
import TestSupport
import Workload

extension ChaosOptions {
    /// What `read` finds in the servers, without the entries that killed processes may leave.
    ///
    /// A dead waiter's entry stays until the next request, so each lock is tried once more. When the last reader or
    /// permit expires, Redis deletes the lock's key without a script. The holder's text then stays for over a
    /// minute. `ExpiredHolderTests` checks that releases remove such texts, and that their number is bounded.
    func remains(at url: String, _ read: () async throws -> [String]) async throws -> [String] {
        // The locks within a pool, such as its lanes, are known only by their keys.
        let queueOfPool = /\{(.+:pool.*)\}:dlock:queue/
        let queued = try await read().compactMap { $0.prefixMatch(of: queueOfPool) }.map { String($0.1) }
        let names = allNames + Workload.names + queued
        try await closing(LockService.quiet(try RedisStore(url + TestRedisServer.noPause, logger: .quiet))) { service in
            for name in names { try await service.lock(name).tryAcquire()?.release() }
        }
        return try await read().filter { !$0.contains(":clients held:") }
    }
}
