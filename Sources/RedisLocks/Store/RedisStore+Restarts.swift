package import DistributedLocks
import NetworkSupport

extension RedisStore {
    package var canLoseData: Bool { true }

    package func pause(of name: LockName) async throws -> GrantPause? {
        let slot = try keys(of: name).slot
        let restartGuard = try await translatingErrors(in: slot) {
            try await calls.settledGuard(of: slot, until: calls.standardDeadline)
        }
        guard let pause = restartGuard?.pause else { return nil }
        restartGuard?.announce(pause)
        return pause
    }

    package func hasReconnected(within time: Duration) -> Bool {
        calls.outage.hasEnded(within: time, before: clock.now)
    }

    package func checkDurability(of write: DurableWrite, beside name: LockName) async throws {
        guard configuration.mustKeep(write) else { return }
        let slot = try keys(of: name).slot
        try await translatingErrors(in: slot) { try await durability.check(write, in: slot) }
    }

    package func writeDurableNote(_ bytes: [UInt8], under claim: LockClaim, keptFor time: Duration) async throws -> Bool
    {
        guard configuration.mustKeep(.note) else { return try await writeNote(bytes, under: claim, keptFor: time) }
        try LockNote.check(bytes)
        let slot = try keys(of: claim.name).slot
        return try await translatingErrors(in: slot) {
            try await durability.keep(.note, in: slot, if: { $0 }) {
                try await $0.run(noteRequest(bytes, under: claim, keptFor: time))
            }.value
        }
    }

    package func saveRemoval(of write: DurableWrite, beside name: LockName) async {
        // A lease that returns blocks others for no longer than the pause does anyway. The guard of a killed `dlock`
        // releases such leases, and a plain lock must cost no snapshot.
        if case .detachedLease(let ttl) = write, !configuration.outlastsPause(ttl) { return }
        guard configuration.mustKeep(write), let slot = try? keys(of: name).slot else { return }
        // Also for a cancelled caller: a signal during one snapshot is a usual reason for the removal.
        let done = Latch<Void>()
        tasks.start { [durability] in
            try? await durability.save(write, in: slot)
            done.open(())
        }
        _ = await done.value(for: done.enter())
    }
}
