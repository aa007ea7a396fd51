import Synchronization

/// The signal by which a store reports to a holder that another claim waits for the name.
///
/// A store that notices such claims makes a signal with the grant, and raises it when the first of them begins to wait,
/// or with the grant if one waits already. Raising it twice does no harm.
public final class ContentionSignal: Sendable {
    private struct State {
        var isRaised = false
        var listeners: [@Sendable () -> Void] = []
    }

    private let state = Mutex(State())

    /// Makes a signal that has not been raised.
    public init() {}

    /// Reports that another claim waits. May be called from anywhere; returns at once.
    public func raise() {
        let listeners = state.withLock { state in
            state.isRaised = true
            defer { state.listeners = [] }
            return state.listeners
        }
        for listener in listeners { listener() }
    }

    /// Calls `listener` once, at once if the signal has been raised already.
    package func listen(_ listener: @escaping @Sendable () -> Void) {
        let isRaised = state.withLock { state in
            if !state.isRaised { state.listeners.append(listener) }
            return state.isRaised
        }
        if isRaised { listener() }
    }
}
