package import DistributedLocks
import TestSupport

// Runs a contest for one lock between this library and peers (processes of other libraries). All record their holds in
// one log, from which a test can check that they have excluded each other.
extension ContestLog {
    /// Lets tasks of this library contend with peers that have begun, and waits for the end of all.
    ///
    /// Within `length`, the contest ends as soon as `isDone` holds, so it lasts longer only on a busy machine.
    ///
    /// - Parameters:
    ///   - locks: One for each task. The tasks are called `dlock-0`, `dlock-1`, and so on.
    ///   - peers: The processes of other libraries.
    ///   - length: How long the contest lasts at least, and at most.
    ///   - rest: How long a task rests between two turns, at most.
    ///   - isDone: Whether the log has what the test needs, such as a turn for each participant.
    /// - Throws: What the locks throw, of which nothing is expected, or if a peer fails.
    package func run(
        _ locks: [DistributedLock],
        against peers: [PeerProcess],
        lasting length: ClosedRange<Duration>,
        rest: Duration = .milliseconds(5),
        until isDone: () -> Bool
    ) async throws {
        try await withThrowingTaskGroup(of: Void.self) { group in
            for (number, lock) in locks.enumerated() {
                group.addTask { try await self.takePart(lock, as: "dlock-\(number)", locks.map(\.mode), rest) }
            }
            let end = ContinuousClock.now + length.upperBound
            try await Task.sleep(for: length.lowerBound)
            while !isDone(), ContinuousClock.now < end { try await Task.sleep(for: .milliseconds(200)) }
            self.end()
            try await group.waitForAll()
        }
        for peer in peers { try await peer.finished() }
    }

    private func takePart(_ lock: DistributedLock, as name: String, _ modes: [LockMode], _ rest: Duration) async throws
    {
        // Permits are held for longer than it takes to get one on a slow disk, so that they overlap; as in
        // `CuratorPeer.java`.
        let length = Duration.milliseconds(lock.mode.kind == .permit ? 50 : 1)
        while !hasEnded {
            let invoked = PeerProcess.now
            try await lock.withLock(timeout: waitTimeout) { lease in
                // The token is logged only if every task locks exclusively.
                let token = modes.allSatisfy { $0 == .exclusive } ? lease.number : nil
                try await self.hold(as: name, token: token, invoked: invoked, mode: lease.mode) {
                    try await Task.sleep(for: length)
                }
                // In a contest with readers, a writer downgrades and a reader tries to upgrade. Each then logs a second
                // hold.
                guard modes.contains(.shared) else { return }
                if lease.mode == .exclusive { try await lease.downgrade() } else { _ = try await lease.tryUpgrade() }
                try await self.hold(as: name, invoked: invoked, mode: lease.mode)
            }
            try await Task.sleep(for: rest * Double.random(in: 0...1))
        }
    }
}
