import Synchronization

/// The signal by which a store reports the loss of one grant.
///
/// A store never calls into the core; it makes a signal with the grant and raises it when it learns of a loss. Raising
/// it twice, or before a listener is set, does no harm: the first reason counts and is kept.
public final class LossSignal: Sendable {
    package typealias Listener = @Sendable (LossReason) -> Void

    private struct State {
        var reason: LossReason?
        var listener: Listener?
        var shared: [(key: ObjectIdentifier, listener: Listener)]?
    }

    private let state = Mutex(State())

    /// Makes a signal that has not been raised.
    public init() {}

    /// Reports the loss. May be called from anywhere; returns at once.
    public func raise(_ reason: LossReason) {
        let former = state.withLock { state in exchange(&state, with: State(reason: state.reason ?? reason)) }
        former.listener?(reason)
        for (_, listener) in former.shared ?? [] { listener(reason) }
    }

    /// Calls `listener` once, with the first reason, at once if it is known already. If several leases share the
    /// signal, each needs a key.
    package func listen(as key: ObjectIdentifier? = nil, _ listener: @escaping Listener) {
        let known = state.withLock { state -> LossReason? in
            guard state.reason == nil else { return state.reason }
            if let key { state.shared = (state.shared ?? []) + [(key, listener)] } else { state.listener = listener }
            return nil
        }
        if let known { listener(known) }
    }

    func removeListener(_ key: ObjectIdentifier) { state.withLock { $0.shared?.removeAll { $0.key == key } } }
}
