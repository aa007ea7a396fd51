import DistributedLocks
import Foundation
import ServerSupport
import Testing

@testable import TestSupport

/// Waiters on a system whose kernel does not report the end of a holder, as on macOS.
@Suite struct ProbedHolderTests {
    private let room: StoreRoom

    init() throws {
        room = try StoreRoom()
    }

    /// How many pipes of the folder's sessions this process has open.
    private func openPipes() throws -> Int {
        let files = FileManager.default
        return try files.contentsOfDirectory(atPath: "/proc/self/fd").count {
            let target = (try? files.destinationOfSymbolicLink(atPath: "/proc/self/fd/\($0)")) ?? ""
            return target.hasPrefix(room.path) && target.hasSuffix(".wake")
        }
    }

    @Test func `A waiter gets the lock of a killed holder, past a killed waiter`() async throws {
        let (holder, first) = (try PeerProcess(room), try PeerProcess(room))
        try await holder.acquire("k", "x")
        let token = try await holder.granted("k")
        try await first.acquire("k", "x")
        let store = try room.store { $0.kernelReportsHangUp = false }
        let deadline = LeaseClock.continuous.now.advanced(by: waitTimeout)
        let waiter = Task { try await store.acquire(try claim("x"), .until(deadline)) }
        // Not `status` from here on: it would remove dead entries itself.
        try await waitUntil("both wait") { try await store.status(of: try LockName("x")).waiters.count == 2 }
        for process in [first, holder] {
            // Past the probes at the start of a watch, and the one check of a long wait.
            try await Task.sleep(for: .milliseconds(600))
            try await waitUntil("only its own pipe is open") { try openPipes() == 1 }
            try await process.kill()
        }
        #expect(try #require(try await waiter.value.grant).token.rawValue > token)
        await store.close()
    }
}
