import Synchronization

/// The states of a lease in sequence. A slow reader gets only the latest one.
public struct LeaseStates: AsyncSequence, Sendable {
    /// One state after the other; ends after the lease has ended.
    public typealias Element = LeaseState

    let record: LeaseRecord
    /// The entry of a pool's resource.
    let entry: LeaseRecord?
    let clock: LeaseClock

    /// Begins with the current state.
    public func makeAsyncIterator() -> AsyncStream<LeaseState>.Iterator {
        let (stream, continuation) = AsyncStream.makeStream(of: LeaseState.self, bufferingPolicy: .bufferingNewest(1))
        let turn = Mutex(())
        let deliver: @Sendable (LeaseState) -> Void = { [weak record, weak entry, clock] announced in
            // Two changes may be announced at the same time, in either order: the state delivered last must be the
            // latest.
            turn.withLock { _ in
                var state = record?.state(at: clock.now) ?? announced
                if let entry, state.isValid { state = state.weaker(entry.state(at: clock.now)) }
                continuation.yield(state)
                if !state.isValid { continuation.finish() }
            }
        }
        let observers = [record, entry].compactMap { $0 }.map {
            LossObservation.Observer(record: $0, number: $0.observe(at: clock.now, deliver))
        }
        continuation.onTermination = { _ in LossObservation(observers: observers).cancel() }
        return stream.makeAsyncIterator()
    }
}
