import Logging
import ServiceLifecycle

/// The leaders of an ``Election`` in sequence; `nil` while there is none.
public struct Leaders: AsyncSequence, Sendable {
    /// How often a reader polls a store that does not report changes (``StoreCapabilities/signalsChanges``).
    public static let interval = Duration.seconds(1)
    /// How often a reader asks a store that reports changes, in case a report was lost.
    static let longestInterval = Duration.seconds(30)
    /// The shortest time between two looks, however many changes there are.
    static let shortestInterval = Duration.milliseconds(100)

    let service: LockService
    let name: LockName

    /// Begins with the current leader.
    public func makeAsyncIterator() -> Iterator { Iterator(service: service, name: name) }

    /// The position of one reader.
    public struct Iterator: AsyncIteratorProtocol {
        private let service: LockService
        private let name: LockName
        private var last: Leader??
        /// When the store was read last, and the signal that it raises for the next change.
        private var look: (time: LeaseClock.Instant, signal: ChangeSignal?)?

        init(service: LockService, name: LockName) {
            self.service = service
            self.name = name
        }

        /// Waits for a leader other than the last one.
        public mutating func next() async -> Leader?? {
            while true {
                do {
                    try await pause()
                    let signal = service.store.capabilities.signalsChanges ? ChangeSignal() : nil
                    // Without an answer there will be no signal.
                    look = (service.clock.now, nil)
                    let leader = try await service.untilShutdown { [service, name] in
                        try await service.claims(on: name, raising: signal).holders.first.map(Leader.init)
                    }
                    if signal?.isDeclined == false { look?.signal = signal }
                    guard last != .some(leader) else { continue }
                    last = .some(leader)
                    return .some(leader)
                } catch LockError.closed {
                    return nil
                } catch let error as LockError where !error.isTemporary {
                    service.configuration.logger.warning(
                        "The leaders of an election cannot be observed",
                        metadata: [LockMetadata.name: "\(name)", "error": "\(error)"]
                    )
                    return nil
                } catch {
                    // Until the store answers again, the last leader stands.
                    if Task.isCancelled || Task.isShuttingDownGracefully { return nil }
                }
            }
        }

        /// Waits until the next look is due.
        private func pause() async throws {
            guard let look else { return }
            try await service.untilShutdown { [service] in
                if let signal = look.signal {
                    await signal.wait(until: look.time.advanced(by: Leaders.longestInterval), on: service.clock)
                }
                let interval = look.signal == nil ? Leaders.interval : Leaders.shortestInterval
                try await service.clock.sleep(until: look.time.advanced(by: interval))
            }
        }
    }
}
