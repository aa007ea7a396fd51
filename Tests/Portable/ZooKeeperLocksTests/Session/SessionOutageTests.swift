import Testing

@testable import DLockCommands
@testable import DistributedLocks
@testable import ZooKeeperFake
@testable import ZooKeeperLocks

/// How long a ZooKeeper outage may last before `dlock run` ends its command. A short outage must end no work, yet the
/// lease must end before servers can expire the session.
///
/// The test simulates three parts together. `SessionProof` derives from answered requests ("proofs") how long the
/// session certainly lives. `LeaseMachine` renews the lease from that, and `LossPlan` decides when to end the command.
@Suite struct SessionOutageTests {
    private typealias Instant = LeaseClock.Instant

    private static let step = Duration.milliseconds(10)

    /// How long after the last answer of a server a command is asked to end.
    ///
    /// - Parameters:
    ///   - timeout: The session timeout.
    ///   - start: When servers cease to answer. Until then they are asked as ``SessionKeeper`` does it.
    /// - Returns: When the command is asked to end, and when the lease ends.
    /// - Throws: If the command is never asked to end.
    private static func end(_ timeout: Duration, from start: Duration) throws -> (asked: Duration, lost: Duration) {
        var view = SessionView(id: 1, times: SessionTimes(timeout: timeout))
        var proof = SessionProof(timeout: timeout, handshakeSent: .at(0), answered: .at(1))
        proof.confirmed(sent: .at(2), at: .at(3))
        let lifetime = StoreCapabilities.Lifetime.session(timeout: timeout)
        var lease = LeaseMachine(
            validity: .until(proof.certainDeadline),
            pace: RenewalPace(ttl: lifetime.renewed(.seconds(30))),
            start: .at(3),
            atLeast: nil,
            atMost: nil,
            storeKeeps: false
        )
        _ = lease.handOut(at: .at(3))
        var plan = LossPlan(start: .at(3), holdLimit: nil)
        var (nextProof, now) = (Instant.at(10), Instant.at(0))
        var asked: Duration?
        while true {
            now = now.advanced(by: step)
            if now.offset < start, now >= nextProof {
                proof.answered(sent: now, at: now.advanced(by: .milliseconds(5)))
                proof.confirmed(sent: now, at: now.advanced(by: .milliseconds(5)))
                nextProof = now.advanced(by: view.times.proofInterval)
            }
            (view.deadline, view.lastConfirmed) = (proof.certainDeadline, proof.lastConfirmed)
            var effects = lease.clockReached(now)
            if effects.contains(.renew) {
                effects.formUnion(lease.renewalAnswered(view.renewal(ofLockIn: 1, store: "", at: now), at: now))
            }
            if effects.contains(.announce) { plan.leaseChanged(to: lease.state(at: now), at: now) }
            if asked == nil, plan.orders(at: now).contains(.terminate) { asked = now.offset - start }
            guard lease.state(at: now).isValid else { return (try #require(asked), now.offset - start) }
        }
    }

    @Test(arguments: [4, 10, 30, 40])
    func `No work ends while servers are silent for a third of the session timeout`(_ seconds: Int) throws {
        let timeout = Duration.seconds(seconds)
        for moment in 0..<20 {
            // At any moment between two proofs, long after the beginning.
            let start = timeout * 4 + timeout * moment / 400
            let end = try Self.end(timeout, from: start)
            // A twentieth of the timeout is left to reconnect after the silence.
            #expect(end.asked >= timeout / 3 + timeout / 20, "\(start): \(end)")
            #expect(end.lost >= timeout / 2, "\(start): \(end)")
            #expect(end.lost < timeout, "\(start): \(end)")
        }
    }

    @Test func `With the default session timeout, a restart within ten seconds ends no work`() {
        #expect(ZooKeeperConfiguration().sessionTimeout / 3 >= .seconds(10))
        // What servers grant at the most, unless configured otherwise, is twenty ticks of two seconds.
        #expect(ZooKeeperConfiguration().sessionTimeout <= .seconds(40))
    }
}
