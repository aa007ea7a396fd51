import DistributedLocks
import TestSupport

/// A process that takes part in chaos.
final class ChaosWorker: Sendable {
    let number: Int
    private let probe: ProbeProcess
    /// When it was certainly dead, if it was killed.
    private let death = Shared<Int?>(nil)

    /// Starts one.
    ///
    /// - Parameters:
    ///   - number: Its number among all that are started.
    ///   - place: Where it runs.
    ///   - options: What its users do.
    ///   - clock: The wall clock that it sees, if it is not that of this machine.
    /// - Throws: If it cannot be started.
    init(_ number: Int, at place: ChaosPlace, _ options: ChaosOptions, clock: FakeClock?) async throws {
        self.number = number
        let milliseconds = Int(options.ttl / .milliseconds(1))
        let seed = options.seed &* 1_000_003 &+ UInt64(number)
        let names = options.allNames.map { "\($0)=\((options.sharedNames[$0] ?? .exclusive).word)" }
        let words = ["chaos", names.joined(separator: ","), "\(milliseconds)", "\(options.users)", "\(seed)"]
        probe = try await ProbeProcess(place.url, words, clock: clock, on: place.machine)
    }

    var name: String { "p\(number)" }

    /// Whether it was killed.
    var isDead: Bool { death.withLock { $0 != nil } }

    func kill() async throws {
        try await probe.kill()
        death.withLock { $0 = PeerProcess.now }
    }

    func pause() async throws { try await probe.pause() }

    func resume() { probe.resume() }

    /// Lets its users end what they have begun.
    func stop() { probe.send("") }

    /// Whether it has ended by itself.
    var isFinished: Bool { !probe.lines("finished").isEmpty }

    /// For the report, if it has ended with a failure.
    var failure: String? { probe.failure.map { "answers: process \(name) has ended with \($0)" } }

    /// What it has written.
    var transcript: ChaosTranscript {
        let death = death.withLock { $0 }
        return ChaosTranscript(probe.allLines, process: name, firstID: number * 1_000_000, death: death)
    }
}
