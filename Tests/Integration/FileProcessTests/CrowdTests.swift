import DistributedLocks
import DistributedLocksTesting
import Testing

@testable import TestSupport

/// Thousands of tasks that want one name at the same time. The bounds are goals with a lot of slack: when each timeout
/// looked at the whole queue they were missed by far.
@Suite(.serialized) struct CrowdTests {
    private static let size = 1_500

    private let room: StoreRoom

    init() throws {
        room = try StoreRoom()
    }

    private func request(_ claim: LockClaim, _ waitLimit: WaitLimit) -> LockRequest {
        LockRequest(claim: claim, holder: Holder(), ttl: .seconds(30), waitLimit: waitLimit)
    }

    @Test(arguments: [true, false])
    func `All waits end at about their deadline, and no waiter remains`(inFiles: Bool) async throws {
        let store: any LockStore = inFiles ? try room.store() : MemoryStore()
        let holder = try claim("x")
        _ = try await store.acquire(request(holder, .none))
        let deadline = store.clock.now.advanced(by: .seconds(2))
        // A delay that affects every process on this machine does not count against the store.
        let pacer = Task {
            try await store.clock.sleep(until: deadline)
            return deadline.duration(to: store.clock.now)
        }
        let late = try await withThrowingTaskGroup(of: Duration.self) { group in
            for _ in 0..<Self.size {
                group.addTask {
                    let answer = try await store.acquire(request(try claim("x"), .until(deadline)))
                    #expect(answer.contention?.holders.count == 1)
                    return deadline.duration(to: store.clock.now)
                }
            }
            return try await group.reduce(Duration.zero, max)
        }
        #expect(late < .seconds(5) + (try await pacer.value) * 2)
        let status = try await store.status(of: holder.name)
        #expect(status.waiters.isEmpty && status.holders.map(\.owner) == [holder.owner])
        await store.close()
    }

    @Test(arguments: [true, false])
    func `Cancelling a crowd and handing a lock through it cost the same for each waiter`(inFiles: Bool) async throws {
        let store: any LockStore = inFiles ? try room.store() : MemoryStore()
        let name = try LockName("x")
        let order = Recorder<FencingToken>()
        try await withThrowingTaskGroup(of: Void.self) { group in
            for number in 0..<1_000 {
                group.addTask {
                    let claim = try claim("x")
                    let task = Task { try await store.acquire(request(claim, .unlimited)) }
                    if number % 3 == 0 { task.cancel() }
                    if case .granted(let grant)? = try? await task.value { order.add(grant.token) }
                    _ = try await store.release(claim)
                }
            }
            try await group.waitForAll()
        }
        let tokens = order.all
        #expect(tokens == tokens.sorted() && tokens.count >= 666)
        #expect(try await store.status(of: name).isIdle)
        await store.close()
    }
}
