import DistributedLocks
import DistributedLocksTesting
import Logging
import NetworkSupport
import TestSupport
import Testing

@testable import ZooKeeperFake
@testable import ZooKeeperLocks

/// A ZooKeeper server that takes no more connections from one address (`maxClientCnxns`) resets them. The client must
/// recognize such a full server, and keep waiting for it. For an unreachable one it gives up after `connect-wait`.
@Suite struct FullServerTests {
    private static let wait = ZooKeeperConfiguration().connectWait

    private static func isFull(afterReset isReset: Bool) throws -> (isFull: Bool, reason: String) {
        var machine = SessionScript.handshaking().machine
        let effects = machine.ended(1, "Connection reset by peer", isReset: isReset, at: .at(2))
        let failure = effects.lazy.compactMap { if case .attemptFailed(let failure) = $0 { failure } else { nil } }
            .first
        return (try #require(failure).isFull, try #require(failure).reason)
    }

    @Test func `A connection that is reset during the handshake is blamed on maxClientCnxns`() throws {
        let reset = try Self.isFull(afterReset: true)
        #expect(reset.isFull && reset.reason.contains("maxClientCnxns"))
        let ended = try Self.isFull(afterReset: false)
        #expect(!ended.isFull && !ended.reason.contains("maxClientCnxns"))
    }

    /// The end of a request without a time limit, while all servers fail in the same way; `nil` if it waits on.
    private static func end(isFull: Bool) async throws -> LockError? {
        let time = ManualClock()
        let timers = Timers(clock: time.leaseClock)
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let gate = ConnectionGate<Int>(ZooKeeperConfiguration(), clock: time.leaseClock, timers: timers, logger: logger)
        { _ in }
        let request = Task { try await gate.connection(.unlimited) }
        gate.roundFailed(.unreachable(store: "zookeeper://zk1", reason: "no"), isHopeless: false, isFull: isFull)
        for _ in 0..<3 {
            _ = await time.settle { time.sleeperCount > 0 }
            await time.advance(by: wait)
            // Only the wait for a full server lasts beyond the first `connect-wait`.
            guard isFull else { break }
        }
        defer { timers.close() }
        guard isFull else {
            do { _ = try await request.value } catch let error as LockError { return error }
            return nil
        }
        // 7 stands for a connection, which the request must still be waiting for.
        #expect(gate.connected(7))
        #expect(try await request.value == 7)
        return nil
    }

    @Test func `A request waits beyond connect-wait for a full server, but not for an absent one`() async throws {
        #expect(try await Self.end(isFull: true) == nil)
        guard case .unreachable(_, let reason)? = try await Self.end(isFull: false) else {
            Issue.record("it waits on")
            return
        }
        #expect(reason.contains("gave up after connect-wait=30s"))
    }
}
