import Synchronization

/// A store's record of a held lock, which makes the signals of its grant on demand. Most locks never need them.
///
/// A grant is the store's answer that a request has the lock. Its signals tell the holder that the lock is lost, or
/// that another client waits (contention). Each property must return the same signal every time.
package protocol GrantSignalSource: AnyObject, Sendable {
    var lossSignal: LossSignal { get }
    var contentionSignal: ContentionSignal { get }

    /// Has `listener` told of a loss, as if it listened to ``lossSignal``, but without making that signal.
    func reportLoss(to listener: any LossListener)
}

/// Is told that a lock is lost. The listener is the lease of the grant.
package protocol LossListener: AnyObject, Sendable {
    /// Called once, on any thread.
    func lossReported(_ reason: LossReason)
}

/// The storage of a ``GrantSignalSource``.
package struct LazySignals: ~Copyable, Sendable {
    /// Not private: Swift 6.3 then crashes in a debug build of another file that stores a `LazySignals`.
    package struct State {
        var loss: LossSignal?
        var contention: ContentionSignal?
        /// The listener that is attached to `loss` when that signal is made.
        var listener: (any LossListener)?
    }

    private let state = Mutex(State())

    package init() {}

    package var loss: LossSignal {
        state.withLock { state in
            if let signal = state.loss { return signal }
            let signal = LossSignal()
            if let listener = state.listener.take() { signal.listen(listener.lossReported) }
            state.loss = signal
            return signal
        }
    }

    package var contention: ContentionSignal {
        state.withLock { state in
            let signal = state.contention ?? ContentionSignal()
            state.contention = signal
            return signal
        }
    }

    package func reportLoss(to listener: any LossListener) {
        let signal = state.withLock { state in
            if state.loss == nil { state.listener = listener }
            return state.loss
        }
        signal?.listen(listener.lossReported)
    }
}

/// The signals of a grant: made beforehand by the store, or on demand.
enum GrantSignals: Sendable {
    case given(LossSignal?, ContentionSignal?)
    case onDemand(any GrantSignalSource)

    var loss: LossSignal? {
        switch self {
        case .given(let loss, _): loss
        case .onDemand(let source): source.lossSignal
        }
    }

    var contention: ContentionSignal? {
        switch self {
        case .given(_, let contention): contention
        case .onDemand(let source): source.contentionSignal
        }
    }

    func reportLoss(to listener: some LossListener) {
        switch self {
        case .given(let loss, _): loss?.listen { listener.lossReported($0) }
        case .onDemand(let source): source.reportLoss(to: listener)
        }
    }
}
