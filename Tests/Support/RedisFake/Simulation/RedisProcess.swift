import DistributedLocksTesting
import NIOCore
import NetworkSupport
import Synchronization

@testable import DistributedLocks
@testable import NetworkTestSupport
@testable import RedisLocks
@testable import RedisTestSupport

/// A process that uses the real store: only what is around it is simulated.
final class RedisProcess: StoreProcess {
    let store: RedisStore
    private unowned let redis: RedisSimulation

    init(_ simulation: RedisSimulation) {
        redis = simulation
        let parts = Parts(simulation)
        let conditions = simulation.conditions
        let platform = ClientPlatform(
            clock: parts.leaseClock,
            random: parts.random,
            logger: parts.logger,
            executor: EventLoopExecutor(parts.eventLoop),
            dialer: parts.dialer
        )
        store = RedisStore(conditions.configuration, on: platform)
        super.init(simulation, parts, servers: conditions.servers.servers, store: store, ttl: conditions.leaseTime)
    }

    override var leaseTime: Duration { redis.conditions.leaseTime }

    override func heard(_ message: ByteBuffer, on link: Int) -> ByteBuffer? {
        let isHeard =
            redis.flaw != .deaf || message.getInteger(at: message.readerIndex) != UInt8(ascii: ">")
            || message.getString(at: message.readerIndex, length: message.readableBytes)?.contains("subscribe") == true
        return isHeard ? message : nil
    }

    override var pendingInStore: Int {
        // Sentinels are checked for as long as the store is open, so some task may always run.
        let checksSentinels = redis.conditions.servers.topology == .sentinel && !isStoreClosed
        return checksSentinels ? 0 : store.tasks.count
    }

    override var possessions: [String: Int] {
        [
            "claims": store.allClaims.count, "queues": store.queueCount,
            "requests": pendingCount,
        ]
    }
}
