import DistributedLocks
import DistributedLocksTesting
import Synchronization
import Testing

@testable import TestSupport

@Suite struct FileStoreKeepTests {
    private let room: StoreRoom

    init() throws {
        room = try StoreRoom()
    }

    /// Clocks of a machine that can be moved, and restarted.
    private final class Machine: Sendable {
        private let state = Mutex((boot: UInt64(1), uptime: Int64(1_000_000), wall: WallClock.system.now.microseconds))

        func advance(by seconds: Int64) {
            state.withLock { state in
                state.uptime += seconds * 1_000_000
                state.wall += seconds * 1_000_000
            }
        }

        func setWall(by seconds: Int64) {
            state.withLock { $0.wall += seconds * 1_000_000 }
        }

        func restart() {
            state.withLock { state in
                state.boot += 1
                state.uptime = 0
            }
        }

        /// A store on this machine.
        func store(in room: StoreRoom) throws -> FileStore {
            let wallClock = WallClock { UnixTime(microseconds: self.state.withLock { $0.wall }) }
            return try room.store(wallClock: wallClock) { configuration in
                configuration.bootClock = BootClock { self.state.withLock { ($0.boot, $0.uptime) } }
            }
        }
    }

    @Test func `A kept claim stays locked and visible after close, whatever the wall clock does`() async throws {
        let machine = Machine()
        let a = try machine.store(in: room)
        let kept = try claim("x")
        let grant = try await a.take(kept)
        let lost = grant.losses()
        #expect(try await a.release(kept, after: .seconds(60)) == .removed)
        #expect(try await a.release(kept, after: .seconds(60)) == .removed, "idempotent")
        await a.close()
        #expect(lost.all.isEmpty)
        let b = try machine.store(in: room)
        let status = try await b.status(of: kept.name)
        #expect(status.holders.map(\.owner) == [kept.owner] && status.holders[0].remaining == .seconds(60))
        #expect(status.holders[0].holder.host == "test" && status.holders[0].holder.heldSince != nil)
        machine.advance(by: 59)
        machine.setWall(by: 1_000_000)
        #expect(try await b.acquire(try claim("x"), .none).grant == nil)
        machine.advance(by: 1)
        #expect(try await b.take(try claim("x"), .none).token > grant.token)
        await b.close()
    }

    @Test func `After a restart of the machine the wall clock counts`() async throws {
        let machine = Machine()
        let a = try machine.store(in: room)
        let kept = try claim("x")
        _ = try await a.take(kept)
        _ = try await a.release(kept, after: .seconds(60))
        await a.close()
        machine.restart()
        machine.setWall(by: 30)
        let b = try machine.store(in: room)
        #expect(try await b.status(of: kept.name).holders.map(\.remaining) == [.seconds(30)])
        #expect(try await b.acquire(try claim("x"), .none).grant == nil)
        machine.setWall(by: 31)
        _ = try await b.take(try claim("x"), .none)
        await b.close()
    }

    @Test func `A kept claim can be given back or cut off, and a claim that is not held is not kept`() async throws {
        try await room.withStores { a, b in
            let (one, two) = (try claim("x"), try claim("y"))
            #expect(try await a.release(one, after: .seconds(60)) == .notFound)
            for claim in [one, two] {
                _ = try await a.take(claim)
                _ = try await a.release(claim, after: .seconds(60))
            }
            #expect(try await a.release(one) == .removed)
            _ = try await b.take(try claim("x"), .none)
            #expect(try await b.forceRelease(two.name, from: .owner(two.owner)).count == 1)
            _ = try await b.take(try claim("y"), .none)
        }
    }
}
