package import DistributedLocks

extension RedisStore: RestartAware {
    package var restartGrace: Duration? { configuration.restartGrace }

    package func remainingGrace(of name: LockName) async throws -> Duration {
        guard let restartGuard = calls.restartGuard else { return .zero }
        let keys = try keys(of: name)
        let remaining = try await translatingErrors(in: keys.slot) {
            try await calls.run(MarkRequest(keys: keys, slot: keys.slot)).value.remaining
        }
        if remaining > .zero { restartGuard.noteGrace(endingIn: remaining, of: keys, calls) }
        return remaining
    }

    package func hasReconnected(within time: Duration) -> Bool {
        calls.outage.hasEnded(within: time, before: clock.now)
    }
}
