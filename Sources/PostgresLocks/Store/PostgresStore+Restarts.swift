package import DistributedLocks
import NetworkSupport

extension PostgresStore {
    /// It needs no check of durability: the server has a disk, and a standby that is behind may catch up. Nor does it
    /// save removals: they are in the log, like the writes before them.
    package var canLoseData: Bool { true }

    /// A reply of this age still tells whether the server pauses.
    private static let markLifetime = Duration.seconds(1)

    package func pause(of name: LockName) async throws -> GrantPause? {
        guard capabilities.restartGrace != nil else { return nil }
        if !client.restarts.hasMark(within: Self.markLifetime) { _ = try await note(of: name) }
        guard let pause = client.restarts.pause else { return nil }
        client.restarts.announce(pause)
        return pause
    }

    package func hasReconnected(within time: Duration) -> Bool { client.restarts.hasReconnected(within: time) }

    package func writeDurableNote(_ bytes: [UInt8], under claim: LockClaim, keptFor time: Duration) async throws -> Bool
    {
        try await writeNote(bytes, under: claim, keptFor: time, awaitsStandbys: client.configuration.mustKeep(.note))
    }

}
