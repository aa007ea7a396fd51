import DistributedLocksTesting
import InMemoryLogging
import Logging
import Testing

@testable import DistributedLocks

/// The warnings of uses that would otherwise repeat a job, skip it, or hang, without a word.
@Suite struct UsageWarningTests {
    private let scene: JobServerScene

    init() throws {
        scene = try JobServerScene()
    }

    private func warnings(of server: JobServerScene.Server) -> [String] { server.warnings.map { "\($0.message)" } }

    /// A server whose process was started by the holder of this lease.
    private func server(inside lease: Lease) -> JobServerScene.Server {
        scene.server(inside: [OuterHold(name: lease.name, owner: lease.owner)])
    }

    @Test func `A skip for a run of the former schedule causes one warning for each job`() async throws {
        let server = scene.server()
        let locks = try ["a", "b"].map { try server.locks.lock($0) }
        try await scene.advance(to: "2027-06-02T02:00:00Z")
        for lock in locks { try await lock.once(each: .day) { _ in } }
        try await scene.advance(to: "2027-06-03T02:00:00Z")
        for lock in locks + locks {
            #expect(try await lock.once(each: .day, zone: "America/New_York") { _ in }.earlierRun != nil)
        }
        #expect(warnings(of: server).map { $0.contains("its schedule has changed") } == [true, true])
    }

    @Test(arguments: [nil, .seconds(5)] as [Duration?])
    func `A wait for an enclosing dlock causes one warning, unless it has a timeout`(_ timeout: Duration?) async throws
    {
        let outer = try await scene.server().lock.acquire()
        let inner = server(inside: outer)
        let waits = (0..<2).map { _ in Task { try await inner.lock.withLock(timeout: timeout) { _ in } } }
        await scene.clock.advance(by: .seconds(1))
        #expect(warnings(of: inner).map { $0.contains("may wait forever") } == (timeout == nil ? [true] : []))
        await outer.release()
        for wait in waits { try await wait.value }
    }

    @Test func `A wait for another holder is not blamed on an enclosing hold that has ended`() async throws {
        let outer = try await scene.server().lock.acquire()
        await outer.release()
        let other = try await scene.server().lock.acquire()
        let inner = server(inside: outer)
        let wait = Task { try await inner.lock.withLock { _ in } }
        #expect(try await inner.lock.once(each: .day, timeout: .zero) { _ in }.busyHosts != nil)
        await scene.clock.advance(by: .seconds(1))
        await other.release()
        try await wait.value
        #expect(warnings(of: inner) == [])
    }

    @Test func `A skip for a failed period causes one warning for that period`() async throws {
        let server = scene.server()
        for _ in 0..<2 {
            _ = try? await server.lock.once(each: .day) { _ in throw CancellationError() }
            for _ in 0..<2 { #expect(try await server.lock.once(each: .day) { _ in }.earlierRun?.hasFailed == true) }
            await scene.clock.advance(by: .seconds(86_400))
        }
        #expect(warnings(of: server).map { $0.contains("has failed with exit code 1") } == [true, true])
    }

    @Test func `The locks of enclosing dlocks are read from their variable, without damaged entries`() throws {
        let owner = OwnerID(high: 1, low: 2)
        let holds = OuterHold.list("\(owner):a%20b:/run/dlock x:y:z \(owner):%zz:s \(owner) \(owner):c:redis%3A//db")
        #expect(holds == (try ["a b", "c"].map { OuterHold(name: try LockName($0), owner: owner) }))
    }
}
