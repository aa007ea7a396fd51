import Logging
import Synchronization

/// What a store has found out that its server refuses, and works without. Managed services announce none of it, so each
/// restriction is learned from its first refusal.
///
/// What the handshake finds out belongs to one connection: see ``ServerProfile``.
final class ServerRestrictions: Sendable {
    private let logger: Logger
    private let isSharded = Atomic(false)
    private let refusesMessages = Atomic(false)

    init(logger: Logger) {
        self.logger = logger
    }

    var hasShards: Bool { isSharded.load(ordering: .relaxed) }

    /// Locks with the same number can share a script call.
    func group(of keys: LockKeys) -> Int {
        hasShards ? keys.shard : keys.slot
    }

    /// The server has refused keys of several hash slots: there are shards behind its address.
    func noteShards() {
        guard !isSharded.exchange(true, ordering: .relaxed) else { return }
        logger.debug("The server has shards; requests are grouped by hash slot from now on")
    }

    /// The server has refused `PUBLISH` in a script.
    func noteRefusedMessage() {
        guard !refusesMessages.exchange(true, ordering: .relaxed) else { return }
        logger.warning("the server refuses PUBLISH in scripts, so a hand-over takes two more round trips")
    }
}
