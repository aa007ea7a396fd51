import DistributedLocks
import DistributedLocksTesting
import NIOCore

@testable import NetworkTestSupport
@testable import RedisTestSupport
@testable import TestSupport

/// A client of another kind, right beside a server, which takes a lock with `SET NX PX` and deletes the key if it still
/// has its value.
final class RedisForeigner: SimulatedForeigner {
    private unowned let simulation: RedisSimulation
    let name: String
    let value: String
    private(set) var connection: Int?
    private var stream = RESPStream()
    /// Whether it relies on the lock until then, in nanoseconds.
    private(set) var heldUntil: Int64?
    private var askedAt: Int64 = 0
    private var isGone = false

    private static let release =
        "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) else return 0 end"

    /// Makes one that does nothing yet.
    init(_ simulation: RedisSimulation, name: String) {
        self.simulation = simulation
        self.name = name
        value = "foreign-\(UInt64.random(in: 0 ... .max, using: &simulation.random))"
    }

    /// Polls for the lock, holds it and releases it, until it leaves.
    func contend(for duration: Duration) {
        guard let server = simulation.redis.leader(for: name) else { return }
        connection = simulation.redis.connect(to: server.index)
        simulation.note("a foreigner comes, for \(name)")
        poll()
        simulation.after(duration) { [weak self] in self?.leave() }
    }

    private var ttl: Duration { simulation.conditions.leaseTime }

    private func poll() {
        guard !isGone else { return }
        if heldUntil == nil {
            askedAt = simulation.now
            send(["SET", name, value, "NX", "PX", "\(ttl.nanoseconds / 1_000_000)"])
        }
        simulation.after(ttl / 10) { [weak self] in self?.poll() }
    }

    /// Something has come for it.
    func take(_ output: SimulatedOutput) {
        guard output.connection == connection else { return }
        guard case .bytes(let bytes) = output.kind else {
            connection = nil
            return
        }
        stream.append(Array(bytes.readableBytesView))
        while let frame = try? stream.next() {
            if frame.value == .status("OK"), !isGone {
                simulation.note("a foreigner holds \(name)")
                heldUntil = askedAt + ttl.nanoseconds * 98 / 100
                simulation.checker.foreignerHolds(name)
                simulation.after(simulation.time(.zero...ttl / 2)) { [weak self] in self?.release() }
            }
        }
    }

    private func release() {
        guard heldUntil != nil else { return }
        heldUntil = nil
        // One that crashes leaves the key to its expiry.
        if simulation.chance(80) { send(["EVAL", Self.release, "1", name, value]) }
    }

    /// Goes away.
    func leave() {
        guard !isGone else { return }
        release()
        isGone = true
    }

    private func send(_ words: [String]) {
        guard let connection else { return }
        let bytes = ByteBuffer(bytes: RESPStream.encode(words))
        simulation.redis.receive(bytes, on: connection, at: LeaseClock.Instant(offset: .nanoseconds(simulation.now)))
    }
}
