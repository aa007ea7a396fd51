import DistributedLocks
import NetworkSupport
import Synchronization

/// Passes the server's messages on to the claims and to the readers of a status.
final class PushRouter: Sendable {
    private struct Receiver {
        weak var watch: HolderWatch?
        weak var repeater: ReleaseRepeater?
    }

    let observers = ChangeObservers<KeyBytes>()
    private let receiver = Mutex(Receiver())

    /// It needs the client, and so is made after it.
    var watch: HolderWatch? {
        get { receiver.withLock { $0.watch } }
        set { receiver.withLock { $0.watch = newValue } }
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
                self.watch?.tracks.store(profile.tracksKeys, ordering: .relaxed)
                self.watch?.reportsAfterReply.store(profile.reportsAfterReply, ordering: .relaxed)
            },
            onChange: { slots in
                self.noteOutage(in: slots)
                self.received(.emptied, slots)
                if let calls = self.watch?.calls { self.repeater?.serverChanged { slots(calls.slot(of: $0)) } }
            },
            onDenied: { error, slots in
                guard let watch = self.watch else { return }
                watch.queue.failWaiters(error) { slots(watch.calls.slot(of: $0)) }
            }
        )
    }

    /// A server that is new to this client is no outage: it cannot have stored one of its claims.
    private func noteOutage(in slots: RouterEvents.Slots) {
        guard let watch else { return }
        let calls = watch.calls
        guard watch.queue.storedNames.contains(where: { slots(calls.slot(of: $0)) }) else { return }
        calls.outage.ended(at: calls.clock.now)
    }

    private func received(_ message: ServerMessage?, _ slots: RouterEvents.Slots) {
        guard let watch, let message else { return }
        switch message {
        case .granted(let owner, let token, let nonce):
            watch.queue.granted(owner, token) { watch.calls.belief(inGrantTo: $0, nonce: nonce, from: slots) }
        case .first(let owner): watch.queue.becameFirst(owner)
        case .revoked(let owner): watch.wasRevoked(owner)
        case .changed(let keys):
            let names = keys.compactMap(watch.calls.name)
            watch.locksChanged(names)
            for name in names { watch.queue.lockChanged(name) }
            for key in keys { observers.raise(key) }
        case .emptied:
            watch.everythingChanged(in: slots)
            watch.queue.confirmWaiters { slots(watch.calls.slot(of: $0)) }
            observers.raiseAll()
        }
    }
}

extension ScriptCalls {
    /// The server of some slots says that a waiter has been granted the lock.
    ///
    /// It is believed if it has the waiter's slot, and knows the nonce that the waiter has there. A waiter that has
    /// come from another node of a cluster still has the nonce of that node, and has to ask.
    fileprivate func belief(inGrantTo waiter: Waiter, nonce: UInt64, from slots: RouterEvents.Slots)
        -> QueueClient.Belief
    {
        let slot = slot(of: waiter.claim.name)
        guard let target = router.target(for: slot) else { return .ignored }
        if slots(slot), waiter.claimant.nonce ^ target.salt == nonce { return .believed }
        return target.node == nil ? .ignored : .doubted
    }
}
