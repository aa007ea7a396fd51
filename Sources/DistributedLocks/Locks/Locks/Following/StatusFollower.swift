import Synchronization

/// Follows the status of locks: by a signal or a watch where the store has one, and otherwise by polling.
///
/// ```swift
/// while try await !follower.status(of: .holders(name)).holders.isEmpty {
///     try await follower.waitForChange()
/// }
/// ```
///
/// Any task may ask for a status, but only one may wait.
package final class StatusFollower: Sendable {
    private struct State {
        var polls: PollInterval
        var throttle: PollInterval
        var readings: [StatusSubject: StatusReading] = [:]
        var watch: RunningWatch?
        var isSignalRefused = false
    }

    /// Ends the present wait, or the next one.
    private final class Alarm: Sendable {
        let latch = Mutex(Latch<Void>())
    }

    /// A signal can be lost, and a lease can be shortened. So after `dlock renew` has shortened a reservation, the
    /// waiters of its pool can take this long to notice that it has expired.
    private static let maximumAgeWithSignal = Duration.seconds(30)
    /// A watch can go silent, and the expiry of a waiter has no event.
    private static let maximumAgeWithWatch = Duration.seconds(15)
    /// Rarer reads cost less than a watch. Also the least time between two watches, which may be denied.
    private static let watchInterval = Duration.seconds(30)

    package let service: LockService
    private let alarm = Alarm()
    private let state: Mutex<State>

    private var clock: LeaseClock { service.clock }

    /// - Parameters:
    ///   - service: The service to read from.
    ///   - polls: The time between two reads of something whose change is not announced.
    ///   - throttle: The least time from a read to the end of a wait. It grows with each wait, until one is long.
    package init(_ service: LockService, polls: PollInterval, throttle: PollInterval = .fixed(.zero)) {
        self.service = service
        state = Mutex(State(polls: polls, throttle: throttle))
    }

    /// Ends the present ``waitForChange(until:)``, or the next one.
    var waker: @Sendable () -> Void {
        { [alarm] in alarm.latch.withLock { $0 }.open(()) }
    }

    /// Stops following. The next status is read from the store.
    package func forget() {
        state.withLock { $0.readings = [:] }
    }

    /// Stops following one subject.
    func forget(_ subject: StatusSubject) {
        state.withLock { $0.readings[subject] = nil }
    }
}

// MARK: - Reading

extension StatusFollower {
    /// The status of one name. It is read only if it may have changed.
    package func status(of subject: StatusSubject) async throws -> LockStatus {
        guard subject.name != nil, let status = try await statuses(of: subject).first else {
            throw LockError.invalid("a status needs a name")
        }
        return status
    }

    /// The status of one name, or the list of all names. It is read only if it may have changed.
    package func statuses(of subject: StatusSubject) async throws -> [LockStatus] {
        let last = state.withLock { $0.readings[subject] }
        if let statuses = last?.statuses(at: clock.now) { return statuses }

        // Before the read, so that no change is missed.
        let signal = ChangeSignal(coversLeases: subject.coversLeases, onRaise: waker)
        do {
            switch method(for: subject, after: last) {
            case .signal:
                let statuses = try await read(subject, raising: signal)
                return keep(statuses, of: subject, signal.isDeclined ? nil : signal, for: Self.maximumAgeWithSignal)
            case .watch(let watch) where watch.add(signal):
                return keep(try await read(subject), of: subject, signal, for: Self.maximumAgeWithWatch)
            case .watch, .polling:
                return keep(try await read(subject), of: subject)
            }
        } catch {
            keep(nil, of: subject)
            throw error
        }
    }

    private enum Method {
        case signal
        case watch(RunningWatch)
        case polling
    }

    private func method(for subject: StatusSubject, after last: StatusReading?) -> Method {
        let signals = service.capabilities.signalsChanges
        if case .claims = subject { return signals ? .signal : .polling }

        // A user who asks once, or rarely, sets nothing up.
        guard let last, last.signal != nil || last.time.duration(to: clock.now) < Self.watchInterval else {
            return .polling
        }
        if let store = service.facets, store.watchesChanges { return .watch(watch(subject.name, on: store)) }
        guard case .holders = subject, signals else { return .polling }
        return state.withLock { $0.isSignalRefused } ? .polling : .signal
    }

    private func watch(_ name: LockName?, on store: any StoreFacets) -> RunningWatch {
        state.withLock { state in
            if let watch = state.watch, watch.name == name {
                let isRecent = watch.start.duration(to: clock.now) < Self.watchInterval
                if !watch.hasEnded || isRecent { return watch }
            }
            let watch = RunningWatch(name, on: store, executor: service.configuration.taskExecutor)
            state.watch = watch
            return watch
        }
    }

    private func read(_ subject: StatusSubject) async throws -> [LockStatus] {
        switch subject {
        case .claims(let name): [try await service.store.status(of: name)]
        case .holders(let name), .participants(let name?): [try await service.status(of: name)]
        case .participants(nil): try await service.list()
        }
    }

    private func read(_ subject: StatusSubject, raising signal: ChangeSignal) async throws -> [LockStatus] {
        switch subject {
        case .claims(let name):
            return [try await service.store.status(of: name, raising: signal)]
        case .holders(let name):
            do {
                return [service.forUsers(try await service.store.statusIncludingPool(of: name, raising: signal))]
            } catch LockError.denied {
                // A signal can need more rights than a status.
                state.withLock { $0.isSignalRefused = true }
            }
        case .participants: break
        }
        signal.decline()
        return try await read(subject)
    }

    @discardableResult
    private func keep(
        _ statuses: [LockStatus]?,
        of subject: StatusSubject,
        _ signal: ChangeSignal? = nil,
        for maximumAge: Duration = .zero
    ) -> [LockStatus] {
        let now = clock.now
        state.withLock { state in
            let reading = StatusReading(statuses, signal: signal, at: now, maximumAge: maximumAge, polls: &state.polls)
            state.readings[subject] = reading
        }
        return statuses ?? []
    }
}

// MARK: - Waiting

extension StatusFollower {
    /// Waits until a status that was read may have changed, until the ``waker`` is called, or until the first limit.
    ///
    /// - Throws: `CancellationError`; ``LockError/closed(store:)``.
    package func waitForChange(until limits: LeaseClock.Instant?...) async throws {
        let limits = limits.compactMap(\.self)
        let changed = alarm.latch.withLock { $0 }
        let readings = state.withLock { Array($0.readings.values) }
        let throttle = state.withLock { $0.throttle }

        if throttle.current > .zero, let lastRead = readings.map(\.time).max() {
            try await sleep(until: limits.reduce(lastRead.advanced(by: throttle.current), min))
        }

        let start = clock.now
        try await sleep(until: (limits + readings.map(\.due)).min(), unless: changed)
        alarm.latch.withLock { $0 = Latch() }
        let wasQuiet = start.duration(to: clock.now) > throttle.range.upperBound
        state.withLock { wasQuiet ? $0.throttle.reset() : $0.throttle.grow() }
    }

    /// Waits for the next poll of what no store announces: a note, or the waiters in several stores.
    ///
    /// - Throws: `CancellationError`; ``LockError/closed(store:)``.
    func waitForPoll() async throws {
        let interval = state.withLock { $0.polls.next() }
        try await sleep(until: clock.now.advanced(by: interval))
    }

    private func sleep(until end: LeaseClock.Instant?, unless latch: Latch<Void> = Latch()) async throws {
        let interruption = service.keeper.interruption
        let listener = interruption.listen { latch.open(()) }
        defer { interruption.stopListening(listener) }

        if let end {
            await latch.wait(until: end, on: clock)
        } else {
            try await latch.value()
        }
        try Task.checkCancellation()
        guard !service.keeper.isClosed else { throw LockError.closed(store: service.store.label) }
    }
}
