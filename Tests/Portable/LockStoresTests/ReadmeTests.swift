import DistributedLocks
import Foundation
import LockStores
import Logging
import ServiceLifecycle
import TestSupport
import Testing
import UnixSignals

/// The Swift program of README.md is here once more, line by line, so that it is compiled; a test compares them.
@Suite struct ReadmeTests {
    /// Only compiled: it uses the default folder, and runs until the process gets a signal.
    private func program() async throws {
        let locks = LockService(try FileStore(directory: FileStore.defaultDirectory()))
        try await takeLock(locks)

        let report = try PeriodicJobService(locks.lock("report"), each: .day, zone: "UTC") { _ in
            print("runs once a day, in one process")
        }
        let logger = Logger(label: "server")
        try await ServiceGroup(services: [locks, report], gracefulShutdownSignals: [.sigterm], logger: logger).run()
    }

    private func takeLock(_ locks: LockService) async throws {
        try await locks.lock("orders/42").withLock { lease in  // waits its turn; cancelled if the lock is lost
            print("has the lock, with token \(lease.fencingToken)")
        }  // released: on return, on throw, on cancellation
    }

    @Test func `The README's program takes its lock, and releases it`() async throws {
        let locks = try LockService(url: "memory:")
        try await takeLock(locks)
        #expect(try await locks.status(of: "orders/42").isIdle)
        await locks.close()
    }

    @Test func `The code of the README matches these tests`() throws {
        let page = try String(contentsOfFile: PackageRoot.path + "/README.md", encoding: .utf8)
        let source = try String(contentsOfFile: #filePath, encoding: .utf8)
        let blocks = page.components(separatedBy: "```").filter { $0.hasPrefix("swift\n") }
        let code = blocks.flatMap { $0.split(separator: "\n").dropFirst() }
        #expect(code.count >= 14)
        #expect(code.filter { !source.contains("\($0)\n") } == [])
    }
}
