import DistributedLocks
import NetworkSupport
import Synchronization

/// Passes the server's messages on to the claims and to the readers of a status.
final class PushRouter: Sendable {
    private struct Receiver {
        weak var claims: RedisClaims?
        weak var repeater: ReleaseRepeater?
    }

    let observers = ChangeObservers<KeyBytes>()
    private let receiver = Mutex(Receiver())

    /// The claims, which need the client and so are made after it.
    var claims: RedisClaims? {
        get { receiver.withLock { $0.claims } }
        set { receiver.withLock { $0.claims = newValue } }
    }

    /// Made after the client, too.
    var repeater: ReleaseRepeater? {
        get { receiver.withLock { $0.repeater } }
        set { receiver.withLock { $0.repeater = newValue } }
    }

    /// The functions for the connections to call.
    var events: RouterEvents {
        RouterEvents(
            onPush: { self.received(ServerMessage($0), $1) },
            onConnect: { profile in
                self.claims?.tracks.store(profile.tracksKeys, ordering: .relaxed)
                self.claims?.reportsAfterReply.store(profile.reportsAfterReply, ordering: .relaxed)
            },
            onChange: { slots in
                self.received(.emptied, slots)
                if let calls = self.claims?.calls { self.repeater?.serverChanged { slots(calls.slot(of: $0)) } }
            },
            onDenied: { error, slots in
                guard let claims = self.claims else { return }
                claims.waiters.failWaiters(error) { slots(claims.calls.slot(of: $0)) }
            }
        )
    }

    private func received(_ message: ServerMessage?, _ slots: RouterEvents.Slots) {
        guard let claims, let message else { return }
        switch message {
        case .granted(let owner, let token, let nonce): claims.granted(owner, token, nonce: nonce, by: slots)
        case .first(let owner): claims.waiters.becameFirst(owner)
        case .revoked(let owner): claims.wasRevoked(owner)
        case .changed(let keys):
            claims.heldKeysChanged(keys)
            for key in keys {
                claims.awaitedKeyChanged(key)
                observers.raise(key)
            }
        case .emptied:
            claims.everythingChanged(in: slots)
            observers.raiseAll()
        }
    }
}
