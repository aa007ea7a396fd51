import Synchronization

/// Reads the statuses of some names, and sleeps until one of them changes or its ``waker`` is called.
struct StatusWatch {
    private struct Reading {
        let status: LockStatus
        let signal: ChangeSignal
        /// When to read it again, even without a signal.
        let due: LeaseClock.Instant
    }

    private final class Alarm: Sendable {
        let latch = Mutex(Latch<Void>())
    }

    /// In case a signal was lost, or a lease was shortened.
    private static let longestInterval = Duration.seconds(30)
    /// For stores without signals.
    private static let pollInterval = Duration.milliseconds(250)

    private let service: LockService
    private let alarm = Alarm()
    private var readings: [LockName: Reading] = [:]

    init(_ service: LockService) { self.service = service }

    /// Ends the present sleep, or the next one.
    var waker: @Sendable () -> Void { { [alarm] in alarm.latch.withLock { $0 }.open(()) } }

    private func isStale(_ name: LockName) -> Bool {
        readings[name].map { $0.signal.isRaised || $0.due <= service.clock.now } ?? true
    }

    mutating func forget() { readings = [:] }

    mutating func status(of name: LockName) async throws -> LockStatus {
        if let reading = readings[name], !isStale(name) { return reading.status }
        readings[name] = nil
        let (signal, signals) = (ChangeSignal(onRaise: waker), service.capabilities.signalsChanges)
        let status =
            try await signals ? service.store.status(of: name, raising: signal) : service.store.status(of: name)
        // Not every store announces an expiry.
        let pause = status.holders.compactMap(\.remaining).reduce(
            signals && !signal.isDeclined ? Self.longestInterval : Self.pollInterval,
            min
        )
        let due = service.clock.now.advanced(by: max(pause, .milliseconds(1)))
        readings[name] = Reading(status: status, signal: signal, due: due)
        return status
    }

    func sleep(until limits: LeaseClock.Instant?...) async throws {
        let latch = alarm.latch.withLock { $0 }
        if let end = (limits.compactMap(\.self) + readings.values.map(\.due)).min() {
            await latch.wait(until: end, on: service.clock)
        } else {
            try await latch.value()
        }
        try Task.checkCancellation()
        alarm.latch.withLock { $0 = Latch() }
    }
}
